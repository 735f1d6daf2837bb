// Formats commands and parses replies in RESP2, the protocol of Redis, with hiredis.
//
// Pure.
#pragma once

#include <deque>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

struct redisReader;

namespace gossamer::redis {

struct reply {
  /// The reply's texts and numbers in order, with nested arrays flattened. Nil is an empty text.
  std::vector<std::string_view> values{};
  std::string_view error{};  // The text of an error reply; empty for other replies.
  bool is_number = false;
  /// The error in one short line, without the arguments that Redis may repeat.
  [[nodiscard]] std::string error_text() const;
};

void append_command(std::string& output, std::span<const std::string_view> words);

class reply_reader {
 public:
  static constexpr int array_size_max = 4096;  // A longer array is a failure.

  reply_reader();
  void feed(std::string_view bytes);
  /// The next complete reply, valid until the next call. Null if there is none.
  [[nodiscard]] const reply* next();
  /// True once the input has violated RESP. No reply follows then.
  [[nodiscard]] bool has_failed() const;

 private:
  struct release {
    void operator()(redisReader* reader) const;
    void operator()(void* parsed) const;
  };
  std::unique_ptr<redisReader, release> reader_;
  std::unique_ptr<void, release> parsed_;  // The texts of `current_` point into this reply.
  std::deque<std::string> numbers_;        // The numbers of `current_` point into these strings.
  reply current_;
};

}  // namespace gossamer::redis
