// Evaluates Accept-Encoding, and compresses the bodies of answers with zlib or brotli.
#include "gateway/http/compression.hpp"

#include "gossamer/ascii.hpp"
#include "gossamer/http/header_fields.hpp"

#include <array>
#include <brotli/encode.h>
#include <limits>
#include <utility>
#include <zlib.h>

namespace gossamer::http {
namespace {

// Among codings of equal weight, the earliest in this list is chosen.
constexpr std::array<coding, coding_count> by_merit{coding::br, coding::gzip, coding::deflate,
                                                    coding::identity};

// Returns the weight in `;q=0.5` in thousandths. A missing weight counts as 1000, and a malformed
// weight as 0.
int weight_of(std::string_view parameters) {
  const auto offset = parameters.find_first_of("qQ");
  if (offset == std::string_view::npos) return 1000;
  if (parameters.substr(offset + 1, 1) != "=") return 0;
  const auto digits = trimmed(parameters.substr(offset + 2));
  if (digits.empty() || digits[0] < '0' || digits[0] > '1') return 0;
  int weight = (digits[0] - '0') * 1000;
  int step = 100;
  for (std::size_t i = 2; i < digits.size() && step > 0; ++i, step /= 10) {
    if (digits[i] < '0' || digits[i] > '9') break;
    weight += (digits[i] - '0') * step;
  }
  return weight > 1000 ? 1000 : weight;
}

std::optional<std::string> with_zlib(std::string_view content, int level, int window_bits) {
  z_stream stream{};
  if (content.size() > std::numeric_limits<uInt>::max() ||
      ::deflateInit2(&stream, level, Z_DEFLATED, window_bits, 8, Z_DEFAULT_STRATEGY) != Z_OK) {
    return std::nullopt;
  }
  std::string output(::deflateBound(&stream, static_cast<uLong>(content.size())), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(content.data()));
  stream.avail_in = static_cast<uInt>(content.size());
  stream.next_out = reinterpret_cast<Bytef*>(output.data());
  stream.avail_out = static_cast<uInt>(output.size());
  const bool is_complete = ::deflate(&stream, Z_FINISH) == Z_STREAM_END;
  output.resize(stream.total_out);
  ::deflateEnd(&stream);
  if (!is_complete) return std::nullopt;
  return output;
}

std::optional<std::string> with_brotli(std::string_view content, int level) {
  std::size_t size = ::BrotliEncoderMaxCompressedSize(content.size());
  std::string output(size, '\0');
  const auto status =
      ::BrotliEncoderCompress(level, BROTLI_DEFAULT_WINDOW, BROTLI_MODE_TEXT, content.size(),
                              reinterpret_cast<const std::uint8_t*>(content.data()), &size,
                              reinterpret_cast<std::uint8_t*>(output.data()));
  if (status == BROTLI_FALSE) return std::nullopt;
  output.resize(size);
  return output;
}

}  // namespace

std::string_view text(coding value) {
  switch (value) {
    case coding::gzip: return "gzip";
    case coding::deflate: return "deflate";
    case coding::br: return "br";
    case coding::identity: break;
  }
  return "";
}

coding choose_coding(std::optional<std::string_view> accept, codings available) {
  if (!accept) return coding::identity;
  constexpr int unset = -1;
  std::array<int, coding_count> weights;
  weights.fill(unset);
  int wildcard_weight = unset;
  each_list_item(*accept, [&](std::string_view item) {
    const auto semicolon = item.find(';');
    const auto name = trimmed(item.substr(0, semicolon));
    const int weight =
        semicolon == std::string_view::npos ? 1000 : weight_of(item.substr(semicolon + 1));
    if (name == "*") wildcard_weight = weight;
    for (const coding candidate : by_merit) {
      const std::string_view token = candidate == coding::identity ? "identity" : text(candidate);
      if (equal_ignoring_case(name, token)) weights[static_cast<std::size_t>(candidate)] = weight;
    }
  });
  coding best = coding::identity;
  int best_weight = 0;
  for (const coding candidate : by_merit) {
    if (candidate != coding::identity && (available & set_of(candidate)) == 0) continue;
    int weight = weights[static_cast<std::size_t>(candidate)];
    if (weight == unset) weight = wildcard_weight;
    // A coding that the field does not name is refused, except identity, which is the last choice.
    if (weight == unset) weight = candidate == coding::identity ? 1 : 0;
    if (weight <= best_weight) continue;
    best = candidate;
    best_weight = weight;
  }
  return best;
}

std::optional<std::string> compressed(coding encoding, std::string_view content, int level) {
  switch (encoding) {
    case coding::identity: return std::string(content);
    case coding::gzip: return with_zlib(content, level, 15 + 16);
    case coding::deflate: return with_zlib(content, level, 15);
    case coding::br: return with_brotli(content, level);
  }
  return std::nullopt;
}

bool is_compressible(std::string_view content_type) {
  const std::string type = lower_case(trimmed(content_type.substr(0, content_type.find(';'))));
  return type.starts_with("text/") || type.ends_with("json") || type.ends_with("xml") ||
         type == "application/javascript" || type == "application/wasm" || type == "font/ttf";
}

coding choose_quick_coding(std::optional<std::string_view> accept) {
  return choose_coding(accept, set_of(coding::gzip) | set_of(coding::deflate));
}

void compress(response& answer, coding encoding, const compression_options& options) {
  const bool is_worthwhile = answer.compressible && answer.body.size() >= options.threshold;
  if (!is_worthwhile || encoding == coding::identity || answer.shared) return;
  auto compressed_body = compressed(encoding, answer.body, options.level);
  if (!compressed_body || compressed_body->size() >= answer.body.size()) return;
  answer.body = std::move(*compressed_body);
  answer.headers.add("Content-Encoding", text(encoding));
}

}  // namespace gossamer::http
