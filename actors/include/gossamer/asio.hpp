// Lets a handler that is a coroutine await operations of Boost.Asio:
//
//     asio::ip::tcp::socket peer{asio::system_executor()};
//     const auto size = co_await peer.async_read_some(asio::buffer(input), gossamer::use_lane);
//     if (!size) co_return size.error().message();
//
// The operation runs where its Asio object does: on an io_context of the program, or on Asio's own
// threads, as here. Then the coroutine continues on its lane, the server thread on which it began.
// The wait is a `completion`, so waiting.hpp says what happens if the server stops, or if the
// io_context is destroyed.
#pragma once

#include "gossamer/result.hpp"
#include "gossamer/waiting.hpp"

#include <boost/asio/async_result.hpp>

#include <tuple>
#include <type_traits>
#include <utility>

namespace gossamer {

/// A completion token of Asio. Awaiting an operation with this token gives
///   - result<T>, if its handler gets an error_code and a T; result<> for the error_code alone, and
///     a result of a tuple for several values;
///   - T, or a tuple, if its handler gets no error_code.
struct use_lane_t {};
inline constexpr use_lane_t use_lane;

namespace detail {

/// Packs a list of types into one type: void for none, the type itself for one, and else a tuple.
template <class... Ts>
struct one_value {
  using type = std::tuple<Ts...>;
};
template <class T>
struct one_value<T> {
  using type = T;
};
template <>
struct one_value<> {
  using type = void;
};

/// Converts the parameters of an Asio handler to the value that `co_await` gives.
template <class... Ts>
struct asio_outcome {
  using type = typename one_value<Ts...>::type;
  template <class Done>
  static void give(const Done& done, Ts... values) {
    if constexpr (sizeof...(Ts) == 0) {
      done();
    } else {
      done(type(std::move(values)...));
    }
  }
};
template <class... Ts>
struct asio_outcome<error_code, Ts...> {
  using value = typename one_value<Ts...>::type;
  using type = result<value>;
  template <class Done>
  static void give(const Done& done, const error_code& error, Ts... values) {
    if (error) {
      done(type(boost::system::in_place_error, error));
    } else if constexpr (sizeof...(Ts) == 0) {
      done(type());
    } else {
      done(type(boost::system::in_place_value, std::move(values)...));
    }
  }
};

}  // namespace detail
}  // namespace gossamer

template <class... Ts>
class boost::asio::async_result<gossamer::use_lane_t, void(Ts...)> {
  using outcome = gossamer::detail::asio_outcome<std::decay_t<Ts>...>;

 public:
  using return_type = gossamer::completion<typename outcome::type>;

  template <class Initiation, class... Args>
  static return_type initiate(Initiation&& begin, const gossamer::use_lane_t&, Args&&... args) {
    return return_type([start = std::forward<Initiation>(begin),
                        ... arguments = std::forward<Args>(args)](auto done) mutable {
      const auto handler = [done = std::move(done)](std::decay_t<Ts>... values) {
        outcome::give(done, std::move(values)...);
      };
      std::move(start)(handler, std::move(arguments)...);
    });
  }
};
