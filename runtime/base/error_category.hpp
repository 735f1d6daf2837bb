// Makes the Boost error category for a folder's `enum class errc`, from a name and a function.
//
//     static const category_of<errc> instance("gossamer.rooms", text_of);
#pragma once

#include <boost/system/error_category.hpp>

#include <string>
#include <string_view>

namespace gossamer {

// The warning does not apply: the base class's destructor is protected, so no code can delete
// through it.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor"
template <class Errc>
class category_of final : public boost::system::error_category {
 public:
  /// `name` must outlive the category. `text_of` may also get values that are not in Errc.
  category_of(const char* name, std::string_view (*text_of)(Errc)) noexcept
      : name_(name), text_of_(text_of) {}

  [[nodiscard]] const char* name() const noexcept override { return name_; }
  [[nodiscard]] std::string message(int value) const override {
    return std::string(text_of_(static_cast<Errc>(value)));
  }

 private:
  const char* name_;
  std::string_view (*text_of_)(Errc);
};
#pragma GCC diagnostic pop

}  // namespace gossamer
