// The messages between the children (child.hpp) of workers that have rules of affinity. A batch is
// a sequence of texts, each of which is one message in the format of field_codec.hpp. So a receiver
// can skip the kinds and fields of a later release.
//
// The *front* is the child that has a client's Engine.IO session. A *guest* is a session of another
// child, through which one namespace of that client reaches the worker that holds its key. Each
// side names a session by the number that its own application has given it.
//
// Pure. Views refer to the batch from which a message was read.
#pragma once

#include "gateway/program/npm_child/link_messages.hpp"

namespace gossamer::npm_child::to_worker {

/// Earlier messages in either direction may be lost.
struct reset {
  friend void fields(auto& /*io*/, reset& /*self*/) {}
};

/// The sender has handled this many further bytes of batches.
struct consumed {
  std::uint64_t size_bytes = 0;
  friend void fields(auto& io, consumed& self) { io(self.size_bytes); }
};

/// A message from one application to the other.
struct note {
  std::string_view payload{};
  friend void fields(auto& io, note& self) { io(self.payload); }
};

/// The sender's application has not got, or will not answer, some of the receiver's notes.
struct notes_refused {
  friend void fields(auto& /*io*/, notes_refused& /*self*/) {}
};

/// Asks the front to change where the client's packets for a namespace go. An empty `nsp` stands
/// for all packets of the session.
struct route {
  std::uint64_t session = 0;
  std::uint64_t guest = 0;
  std::string_view nsp{};
  route_action action{};
  friend void fields(auto& io, route& self) { io(self.session, self.guest, self.nsp, self.action); }
};

/// Frames for the front's client. Without frames, it repeats those of the sender's last `output`.
struct output {
  std::uint64_t session = 0;
  bool compress = true;
  std::vector<frame_view> frames{};  // A text frame begins with its Engine.IO type.
  friend void fields(auto& io, output& self) { io(self.session, self.compress, self.frames); }
};

/// A guest has closed. The front closes the client, unless the namespace has moved on.
struct guest_closed {
  std::uint64_t session = 0;
  std::uint64_t guest = 0;
  disconnect_reason reason{};
  friend void fields(auto& io, guest_closed& self) { io(self.session, self.guest, self.reason); }
};

/// One Engine.IO message of the client.
struct input {
  std::uint64_t guest = 0;
  frame_view frame{};
  friend void fields(auto& io, input& self) { io(self.guest, self.frame); }
};

enum class session_event : std::uint8_t {
  paused,  // Answers `route_action::pause`: no further packet begins for this guest.
  upgraded,
  ping,
  pong,
  congested,  // The client reads slowly, until `drained`.
  drained,
  closed,
};

/// Tells a guest what has happened to the front's session.
struct session_news {
  std::uint64_t guest = 0;
  session_event event{};
  disconnect_reason reason{};  // It counts only for `closed`.
  friend void fields(auto& io, session_news& self) { io(self.guest, self.event, self.reason); }
};

/// Asks for `input_confirmed` as soon as the application has dispatched all earlier input.
struct input_probe {
  friend void fields(auto& /*io*/, input_probe& /*self*/) {}
};

struct input_confirmed {
  friend void fields(auto& /*io*/, input_confirmed& /*self*/) {}
};

/// The sender's further messages come on the Unix socket of the `socket_offer` with this number.
struct socket_begins {
  std::uint64_t number = 0;
  friend void fields(auto& io, socket_begins& self) { io(self.number); }
};

/// A stopping worker sends this at once and then each second.
struct drain_report {
  std::uint64_t key_count = 0;
  std::uint64_t client_count = 0;
  friend void fields(auto& io, drain_report& self) { io(self.key_count, self.client_count); }
};

using message = std::variant<input, output, note, affinity::key_update, consumed, route,
                             guest_closed, session_news, input_probe, input_confirmed,
                             notes_refused, reset, socket_begins, drain_report>;

/// Describes a Unix socket that one child passes to another; see `passed_upgrade::socket_offer`.
struct socket_offer {
  node_id sender;
  node_id target;
  std::uint64_t number = 0;
  friend void fields(auto& io, socket_offer& self) { io(self.sender, self.target, self.number); }
};

}  // namespace gossamer::npm_child::to_worker
