// A message for an actor's mailbox that counts against a budget (table/work_budget.hpp) until the
// actor has handled it. CAF itself does not bound mailboxes.
#pragma once

#include <caf/mailbox_element.hpp>
#include <caf/message.hpp>

#include <utility>

namespace gossamer::detail {

template <class Charge>
class charged_message final : public caf::mailbox_element {
 public:
  /// Returns a message that owns a Charge, which is constructed from `charge_arguments`.
  template <class... Ts>
  [[nodiscard]] static caf::mailbox_element_ptr make(caf::strong_actor_ptr origin,
                                                     caf::message_id id, caf::message values,
                                                     Ts&&... charge_arguments) {
    return caf::mailbox_element_ptr(new charged_message(std::move(origin), id, std::move(values),
                                                        std::forward<Ts>(charge_arguments)...));
  }

  caf::type_erased_tuple& content() override {
    return values_.empty() ? no_values_ : values_.content();
  }
  [[nodiscard]] const caf::type_erased_tuple& content() const override {
    return values_.empty() ? no_values_ : values_.content();
  }
  caf::message move_content_to_message() override { return std::move(values_); }
  [[nodiscard]] caf::message copy_content_to_message() const override { return values_; }

 private:
  template <class... Ts>
  charged_message(caf::strong_actor_ptr origin, caf::message_id id, caf::message values,
                  Ts&&... charge_arguments)
      : caf::mailbox_element(std::move(origin), id, {}),
        charge_(std::forward<Ts>(charge_arguments)...),
        values_(std::move(values)) {}

  const Charge charge_;
  caf::message values_;
  caf::empty_type_erased_tuple no_values_;  // The content once the values are moved out.
};

}  // namespace gossamer::detail
