// The limits of all queues and inputs, each with what happens when it is reached.
//
// Some limits are defaults that options of the server can change, and the rest are fixed.
#pragma once

#include <cstddef>
#include <cstdint>

namespace gossamer::limits {

// The size of a lane's delivery queue. When the queue is full, the lanes that feed it stop reading
// from their clients, volatile deliveries are dropped and counted, and other senders get
// `errc::lane_full`.
inline constexpr std::size_t lane_inbox_bytes_max = 64U << 20U;

// The size of an HTTP request's head, and the number of its fields. Over either limit, the request
// gets 431 and its connection is closed.
inline constexpr std::size_t http_head_bytes_max = 16U << 10U;
inline constexpr std::size_t http_header_fields_max = 2'000;
// The most requests that wait on one keep-alive connection while another is being served. At the
// limit, the server stops reading the connection.
inline constexpr std::size_t http_pipeline_max = 16;
// The times for a complete head, and then for a complete body, to arrive. A slower request gets
// 408, and its connection is closed. Options can change both times.
inline constexpr std::uint32_t http_head_ms_max = 10'000;
inline constexpr std::uint32_t http_body_ms_max = 30'000;
// An idle keep-alive connection is closed after this time. This is an option.
inline constexpr std::uint32_t http_idle_ms_max = 75'000;

// The most Engine.IO packets of one POST that are delivered in one turn. Further packets wait in
// the lane's queue and count towards its size. The size of the body limits their number.
inline constexpr std::size_t payload_packets_per_turn = 128;
// The time for which a closed polling session waits for the GET that fetches its close packet.
inline constexpr std::uint32_t polling_close_ms = 30'000;
// During the probe of an upgrade, a waiting poll is ended with a noop at this interval.
inline constexpr std::uint32_t upgrade_noop_ms = 100;

// The most frames in one WebSocket message. More frames close the connection with code 1009.
inline constexpr std::size_t websocket_fragments_max = 16'384;

// A Socket.IO packet that exceeds one of the next four limits closes its connection.
inline constexpr std::size_t attachments_max = 10;
inline constexpr std::size_t json_depth_max = 512;
inline constexpr std::size_t event_name_bytes_max = 4096;
inline constexpr std::size_t namespace_bytes_max = 512;
// A client that asks for more namespaces gets CONNECT_ERROR.
inline constexpr std::size_t namespaces_per_client_max = 1024;
// An emit that would wait for one more ack fails.
inline constexpr std::size_t acks_per_socket_max = 65'536;
// The most repeated CONNECTs for a namespace whose middleware has not decided yet. Each costs a
// call of the middleware, which may go on after it was given up. More of them close the connection.
inline constexpr std::size_t connect_repeats_max = 16;

// The limits for the outgoing bytes of one client. Over the soft limit, volatile packets are
// dropped. Over the hard limit, the client is closed if it has taken no byte for `send_stall_ms`.
// At the cap it is closed at once. An empty queue accepts one message of any size.
inline constexpr std::size_t send_soft_bytes = 256U << 10U;
inline constexpr std::size_t send_hard_bytes = 4U << 20U;
inline constexpr std::size_t send_cap_bytes = 64U << 20U;
inline constexpr std::uint32_t send_stall_ms = 5'000;
// A polling client counts as reading the last answer for as long as that takes at this rate.
inline constexpr std::size_t poll_bytes_per_second_min = 16U << 10U;

// The limits for the buffers of all clients together. Over the soft limit, the users or addresses
// that hold most lose their connections that have made no progress for `buffer_stall_ms`. Over the
// hard limit they lose active connections too. By default the hard limit is a quarter of the
// memory, up to the value here.
inline constexpr std::size_t buffers_soft_bytes = 128U << 20U;
inline constexpr std::size_t buffers_hard_bytes = 1U << 30U;
inline constexpr std::uint32_t buffer_stall_ms = 1'000;

}  // namespace gossamer::limits
