// Wraps hiredis's formatter and parser of RESP, the protocol of Redis, and flattens its replies
// into lists of texts.
#include "runtime/redis/resp_hiredis.hpp"

#include "runtime/base/check.hpp"

#include <hiredis/hiredis.h>

#include <algorithm>
#include <utility>

namespace gossamer::redis {
namespace {

void add_values(const redisReply& input, reply& output, std::deque<std::string>& numbers) {
  switch (input.type) {
    case REDIS_REPLY_ERROR:
      output.error = input.len == 0 ? "ERR" : std::string_view(input.str, input.len);
      return;
    case REDIS_REPLY_INTEGER:
      output.values.emplace_back(numbers.emplace_back(std::to_string(input.integer)));
      return;
    case REDIS_REPLY_ARRAY:
      for (std::size_t i = 0; i < input.elements; ++i)
        add_values(*input.element[i], output, numbers);
      return;
    default: output.values.emplace_back(input.str, input.str == nullptr ? 0 : input.len);
  }
}

/// Returns hiredis's functions for building replies, but with a limit for arrays. hiredis itself
/// allocates, and later walks, an array of whatever length the server announces.
redisReplyObjectFunctions* with_bounded_arrays(const redisReplyObjectFunctions& defaults) {
  static const redisReplyObjectFunctions usual = defaults;
  static redisReplyObjectFunctions bounded = [] {
    auto functions = usual;
    functions.createArray = [](const redisReadTask* task, auto size) -> void* {
      return std::cmp_greater(size, reply_reader::array_size_max) ? nullptr
                                                                  : usual.createArray(task, size);
    };
    return functions;
  }();
  return &bounded;
}

}  // namespace

std::string reply::error_text() const {
  constexpr std::size_t size_max = 200;
  std::string text(error.substr(0, std::min(error.find(", with args"), size_max)));
  std::replace_if(
      text.begin(), text.end(), [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
  if (text.ends_with('.')) text.pop_back();
  return text;
}

void append_command(std::string& output, std::span<const std::string_view> words) {
  std::vector<const char*> texts;
  std::vector<std::size_t> sizes;
  for (const auto word : words) {
    texts.push_back(word.empty() ? "" : word.data());
    sizes.push_back(word.size());
  }
  char* command = nullptr;
  const auto size =
      redisFormatCommandArgv(&command, static_cast<int>(words.size()), texts.data(), sizes.data());
  GOSSAMER_CHECK(size > 0);
  const std::unique_ptr<char, decltype(&redisFreeCommand)> owned(command, redisFreeCommand);
  output.append(command, static_cast<std::size_t>(size));
}

void reply_reader::release::operator()(redisReader* reader) const {
  redisReaderFree(reader);
}

void reply_reader::release::operator()(void* parsed) const {
  freeReplyObject(parsed);
}

reply_reader::reply_reader() : reader_(redisReaderCreate()) {
  GOSSAMER_CHECK(reader_ != nullptr);
  reader_->fn = with_bounded_arrays(*reader_->fn);
}

void reply_reader::feed(std::string_view bytes) {
  // `has_failed` reports an error of this call.
  (void)redisReaderFeed(reader_.get(), bytes.data(), bytes.size());
}

const reply* reply_reader::next() {
  void* parsed = nullptr;
  (void)redisReaderGetReply(reader_.get(), &parsed);  // `has_failed` reports an error.
  parsed_.reset(parsed);
  if (parsed == nullptr) return nullptr;
  const auto& top = *static_cast<const redisReply*>(parsed);
  numbers_.clear();
  current_.values.clear();
  current_.error = {};
  current_.is_number = top.type == REDIS_REPLY_INTEGER;
  add_values(top, current_, numbers_);
  return &current_;
}

bool reply_reader::has_failed() const {
  return reader_->err != 0;
}

}  // namespace gossamer::redis
