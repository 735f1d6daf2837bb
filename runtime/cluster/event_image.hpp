// An event in the form in which nodes exchange it, before it is encoded for clients.
//
// `json` is the JSON text of the whole array, `["name",...]`, with placeholders numbered from 0 in
// the order of `attachments`. It has no ack id and no offset, because each node adds its own. It is
// made once per broadcast. The receiving node checks the JSON when it encodes the event for its
// clients.
#pragma once

#include "gossamer/bytes.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace gossamer::cluster {

struct event_image {
  std::string nsp;
  bytes json;
  std::vector<bytes> attachments;
  bool is_volatile = false;
  bool compress = true;

  bool operator==(const event_image&) const = default;
  [[nodiscard]] std::size_t size_bytes() const {
    std::size_t sum = nsp.size() + json.size();
    for (const auto& attachment : attachments) sum += attachment.size();
    return sum;
  }
};

}  // namespace gossamer::cluster
