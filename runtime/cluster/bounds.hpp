// The limits of messages between nodes. Encoder and decoder refuse anything larger.
#pragma once

#include "runtime/base/time.hpp"

#include <cstddef>
#include <cstdint>

namespace gossamer::cluster::bounds {

inline constexpr std::size_t message_bytes_max = 16U << 20U;
inline constexpr std::size_t batch_bytes_max = message_bytes_max + (1U << 20U);
inline constexpr std::size_t batch_messages_max = 65'536;

inline constexpr std::size_t name_bytes_max = 4096;    // A namespace, a sender or a header field.
inline constexpr std::size_t room_bytes_max = 65'536;  // The name of a room.
inline constexpr std::size_t rooms_max = 65'536;  // The rooms of one selection, or of one socket.
/// The attachments of an event from the application. Clients have a lower limit.
inline constexpr std::size_t attachments_max = 65'536;
inline constexpr std::size_t found_sockets_max = 65'536;  // The sockets in one part of an answer.
/// The items of each list in `forward_frames`.
inline constexpr std::size_t relay_items_max = 65'536;
inline constexpr std::size_t services_max = 65'536;
inline constexpr std::size_t members_max = 4096;
inline constexpr std::uint32_t parts_max = 65'536;
inline constexpr milliseconds timeout_max{24 * 3600 * 1000};
/// Limits the times of a steady clock, so that a sum of three cannot overflow.
inline constexpr std::chrono::years time_max{70};

}  // namespace gossamer::cluster::bounds
