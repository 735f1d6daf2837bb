// One message of each type, and other things that the tests of runtime/cluster share.
#pragma once

#include "runtime/base/random.hpp"
#include "runtime/cluster/codec.hpp"
#include "runtime/cluster/exchange.hpp"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace gossamer::cluster {

using namespace std::chrono_literals;

inline const time_point t0{std::chrono::hours(1)};

inline socket_id socket_named(int number) {
  std::string text = "AAAAAAAAAAAAAAAAAAAA";
  for (std::size_t at = text.size(); number > 0; number /= 10) {
    text[--at] = static_cast<char>('0' + number % 10);
  }
  return *socket_id::parse(text);
}

inline member node_named(std::uint64_t number) {
  return {{number, number}, "n" + std::to_string(number)};
}

inline event_image image_of(std::string_view json) {
  return {"/chat", bytes(json), {}, false, true};
}

/// Every alternative in order. No field has its default value.
inline std::vector<message> one_of_each() {
  const event_image image{"/chat",
                          bytes(R"(["say",{"_placeholder":true,"num":0}])"),
                          {bytes(std::string_view("\x00\xff", 2))},
                          true,
                          false};
  const selection which{{"lobby", "red room"}, {"muted"}};
  const auto id = socket_named(7);
  const request_id request{42};
  return {broadcast{image, which, std::string(socket_named(8).text())},
          broadcast_ack{request, 2500ms, image, which, "somebody"},
          ack_expect{request, 3},
          ack_answer{request, id, bytes("[1,\"two\"]"), {bytes("x")}},
          ack_left{request, id},
          sockets_join{"/", which, {"a", "b"}, t0},
          sockets_leave{"/", which, {"a"}, t0},
          sockets_disconnect{"/", which, true, t0},
          fetch_sockets{request, "/chat", which},
          sockets_found{request, 1, false, {{id, {"lobby"}, bytes("{\"k\":1}"), bytes("{}")}}},
          server_emit{image},
          server_emit_ack{request, 5s, image},
          server_answer{request, bytes("[true]"), {bytes("y")}},
          count_sockets{request, "/chat", which, count_purpose::published},
          socket_count{request, 1ULL << 40U, {"node2"}},
          request_refusal{request, "no such namespace"},
          forward_request{9, "/socket.io/", *session_id::parse("bbbbbbbbbbbbbbbbbbbb"),
                          bytes("head"), bytes("body")},
          forward_answer{9, "/socket.io/", 200, true, bytes("A: b\r\n"), bytes("ok")},
          forward_data{9, "/socket.io/", true, bytes("frame")},
          forward_credit{9, "/socket.io/", true, 65536},
          forward_close{9, "/socket.io/", true, true},
          layer_message{layer::directory, bytes("stream"), t0, true},
          fetch_rooms{request, "/chat"},
          rooms_found{request, 2, false, {"lobby"}},
          room_watched{"/chat", "lobby"},
          gap_marker{false},
          forward_frames{"/socket.io/", 4, {{5, bytes("frame")}, {4, {}}}, {{{1, 0}, {9, 10}}}},
          service_list{true, {{"/s sessions", false}, {"/s entities doc", true}}},
          service_data{"/s sessions", 9, 4, bytes("part")},
          barrier_request{"/chat", {1, 2}, 3, 4},
          barrier{"/chat", 5},
          sockets_close{"/", which, t0},
          member_list{true, {{1, 2}, {3, 4}}},
          earlier_events{t0},
          rooms_skipped{{{7, t0}}},
          source_ended{{5, 6}, false},
          cursor_query{"/chat", 1, 2, 3, {4, 5}},
          cursor_answer{"/chat", 1, true, false, 6},
          member_ended{{5, 6}, 7},
          removal_report{{{{5, 6}, 7, t0, removal_report::source_state::silent}}, true},
          credit{3, 100, 2, 1, 5000},
          heartbeat{3, 101, 6000, gap_cause::overflow, t0, 2, 99, 98, 97, 0, false, true},
          directory_head{77}};
}

inline bytes record_of(const message& m, std::uint8_t version = version_max) {
  return encode(m, version).value();
}

inline std::string joined(const batch_parts& parts) {
  std::string all;
  for (const bytes& part : parts) all += part.view();
  return all;
}

inline bytes make_batch(const batch_head& head, std::span<const bytes> records) {
  batch_parts parts{encode_head(head, records.size())};
  parts.insert(parts.end(), records.begin(), records.end());
  return bytes(joined(parts));
}

inline bytes batch_of(const std::vector<message>& all, batch_head head = {version_max, 1, 0}) {
  std::vector<bytes> records;
  for (const message& m : all) records.push_back(record_of(m, head.version));
  return make_batch(head, records);
}

/// A small message with a number.
inline bytes small(std::uint32_t number) {
  return record_of(ack_expect{request_id{1}, number});
}
inline std::uint32_t number_of(const message& m) {
  return std::get<ack_expect>(m).count;
}
inline const std::size_t small_bytes = small(0).size();

/// A link with a window of four messages, a queue of about eight, and batches of two.
inline link_settings tight() {
  link_settings s;
  s.window_bytes = 4 * small_bytes;
  s.queue_bytes_max = s.headroom_bytes = 8 * (small_bytes + 64);
  s.batch_bytes = 2 * small_bytes;
  return s;
}

}  // namespace gossamer::cluster
