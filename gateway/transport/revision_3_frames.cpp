#include "gateway/transport/revision_3_frames.hpp"

#include "runtime/base/base64.hpp"

#include <string>
#include <utility>

namespace gossamer::transport {
namespace {

shared_frame revision_3_form(const shared_frame& binary, bool base64) {
  if (!base64) return shared_frame::make(frame_kind::binary, {"\x04", binary.payload()});
  std::string text = "b4";
  append_base64(text, binary.payload());
  return shared_frame::make(frame_kind::text, {text});
}

}  // namespace

const shared_frame& revision_3_frames::form_of(const shared_frame& binary, bool base64) {
  for (const entry& candidate : entries_) {
    if (candidate.original == binary && candidate.base64 == base64) return candidate.converted;
  }
  entry next{binary, revision_3_form(binary, base64), base64};
  if (entries_.size() < kept_max) {
    oldest_ = 0;
    return entries_.emplace_back(std::move(next)).converted;
  }
  entry& place = entries_[oldest_++ % kept_max];
  place = std::move(next);
  return place.converted;
}

}  // namespace gossamer::transport
