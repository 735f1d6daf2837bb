#include "runtime/cluster/message_routing.hpp"
#include "tests/unit/base/hex.hpp"
#include "tests/unit/cluster/fixture.hpp"

#include <cstdlib>
#include <fstream>
#include <map>
#include <sstream>

namespace gossamer::cluster {
namespace {

std::vector<message> decoded_messages(std::string_view batch_bytes) {
  const auto b = decode(batch_bytes);
  EXPECT_TRUE(b.has_value()) << b.error().message();
  std::vector<message> all;
  for (const auto& m : b->messages) all.push_back(m.content);
  for (const auto& m : b->of_the_link) all.push_back(m);
  return all;
}

/// A handmade record: a type, a size, a body.
bytes raw_record(std::uint8_t type, std::string_view body) {
  std::string out(1, static_cast<char>(type));
  for (unsigned i = 0; i < 4; ++i) out += static_cast<char>(body.size() >> (8U * i));
  return bytes(out += body);
}

std::string body_of(const message& m, std::uint8_t version = version_max) {
  return std::string(record_of(m, version).view().substr(5));
}

std::string path_of(std::uint8_t version) {
  return std::string(GOLDEN_FOLDER) + "/version_" + std::to_string(version) + ".txt";
}

std::map<int, std::string> read_golden(std::uint8_t version) {
  std::map<int, std::string> lines;
  std::ifstream in(path_of(version));
  for (std::string line; std::getline(in, line);) {
    std::istringstream words(line);
    int type = 0;
    std::string name;
    std::string text;
    words >> type >> name >> text;
    lines[type] = text;
  }
  return lines;
}

void write_golden(std::uint8_t version) {
  static const char* const names[] = {
      "broadcast",     "broadcast_ack",   "ack_expect",         "ack_answer",     "ack_left",
      "sockets_join",  "sockets_leave",   "sockets_disconnect", "fetch_sockets",  "sockets_found",
      "server_emit",   "server_emit_ack", "server_answer",      "count_sockets",  "socket_count",
      "refused",       "forward_request", "forward_answer",     "forward_data",   "forward_credit",
      "forward_close", "carried",         "fetch_rooms",        "rooms_found",    "room_watched",
      "gap_marker",    "forward_frames",  "service_list",       "service_data",   "barrier_request",
      "barrier",       "sockets_close",   "member_list",        "earlier_events", "rooms_skipped",
      "source_ended",  "cursor_query",    "cursor_answer",      "member_ended",   "removal_report",
      "credit",        "heartbeat",       "directory_head"};
  std::ofstream out(path_of(version));
  for (const message& m : one_of_each()) {
    out << int{type_of(m)} << ' ' << names[m.index()] << ' ' << hex(record_of(m, version).view())
        << '\n';
  }
}

TEST(ClusterCodec, ReadsBackEveryMessage) {
  const auto all = one_of_each();
  ASSERT_EQ(all.size(), std::variant_size_v<message_variant>);
  for (std::size_t i = 0; i < all.size(); ++i) ASSERT_EQ(all[i].index(), i);
  EXPECT_EQ(decoded_messages(batch_of(all).view()), all);
}

TEST(ClusterCodec, KeepsTheBytesOfAllVersions) {
  for (std::uint8_t version = version_min; version <= version_max; ++version) {
    if (std::getenv("GOLDEN_REWRITE") != nullptr && version == version_max) write_golden(version);
    const auto golden = read_golden(version);
    EXPECT_EQ(golden.size(), one_of_each().size());
    for (const message& m : one_of_each()) {
      const auto kept = golden.find(type_of(m));
      ASSERT_NE(kept, golden.end()) << int{type_of(m)};
      EXPECT_EQ(hex(record_of(m, version).view()), kept->second) << int{type_of(m)};
    }
  }
}

TEST(ClusterCodec, DecodesTheStoredBytesOfAllVersions) {
  for (std::uint8_t version = version_min; version <= version_max; ++version) {
    const auto golden = read_golden(version);
    for (const message& m : one_of_each()) {
      const bytes record(from_hex(golden.at(type_of(m))));
      const auto read = decoded_messages(make_batch({version, 1, 0}, {&record, 1}).view());
      EXPECT_EQ(read, std::vector{m});
    }
  }
}

TEST(ClusterCodec, IgnoresFieldsThatALaterVersionAdds) {
  for (const message& m : one_of_each()) {
    const auto record = raw_record(type_of(m), body_of(m) + "later");
    EXPECT_EQ(decoded_messages(make_batch({version_max, 1, 0}, {&record, 1}).view()),
              std::vector{m});
  }
}

TEST(ClusterCodec, SkipsUnknownTypesAndCountsThemInTheOrder) {
  const std::vector records{record_of(ack_expect{request_id{1}, 1}), raw_record(200, "news"),
                            raw_record(255, ""), record_of(ack_expect{request_id{2}, 2})};
  const auto b = decode(make_batch({version_max, 7, 100}, records).view());
  ASSERT_TRUE(b.has_value());
  EXPECT_EQ(b->head, (batch_head{version_max, 7, 100}));
  EXPECT_EQ(b->skipped_count, 2U);
  EXPECT_EQ(b->count, 3U);  // 255 belongs to the link, and has no number
  ASSERT_EQ(b->messages.size(), 2U);
  EXPECT_EQ(b->messages[0].sequence, 100U);
  EXPECT_EQ(b->messages[1].sequence, 102U);
}

TEST(ClusterCodec, RefusesOtherVersions) {
  for (const int version : {0, version_max + 1, 255}) {
    std::string batch_bytes(batch_of({ack_expect{}}).view());
    batch_bytes[0] = static_cast<char>(version);
    EXPECT_EQ(decode(batch_bytes).error(), errc::wrong_version);
    EXPECT_EQ(encode(ack_expect{}, static_cast<std::uint8_t>(version)).error(),
              errc::wrong_version);
  }
}

TEST(ClusterCodec, RefusesEveryTruncation) {
  for (const message& m : one_of_each()) {
    const bytes whole = batch_of({m});
    for (std::size_t cut = 0; cut < whole.size(); ++cut) {
      EXPECT_FALSE(decode(whole.view().substr(0, cut)).has_value()) << type_of(m) << ' ' << cut;
    }
    // And a shorter body in a record with the right size.
    const std::string body = body_of(m);
    for (std::size_t cut = 0; cut < body.size(); ++cut) {
      const auto record = raw_record(type_of(m), std::string_view(body).substr(0, cut));
      EXPECT_EQ(decode(make_batch({version_max, 1, 0}, {&record, 1}).view()).error(),
                errc::malformed);
    }
  }
}

TEST(ClusterCodec, RefusesBytesAfterTheLastRecord) {
  EXPECT_EQ(decode(std::string(batch_of({ack_expect{}}).view()) + "x").error(), errc::malformed);
}

TEST(ClusterCodec, RefusesAForgedCount) {
  // sockets_found: request 8, part 4, last 1, the count 4, omitted 8.
  std::string body = body_of(sockets_found{request_id{1}, 0, true, {}});
  const std::size_t count_at = body.size() - 12;
  body.replace(count_at, 4, 4, '\xff');
  auto record = raw_record(10, body);
  EXPECT_EQ(decode(make_batch({version_max, 1, 0}, {&record, 1}).view()).error(), errc::malformed);
  // Claims 16,384 sockets, but has no bytes for them.
  body.replace(count_at, 4, {'\x00', '\x40', '\x00', '\x00'});
  record = raw_record(10, body);
  EXPECT_EQ(decode(make_batch({version_max, 1, 0}, {&record, 1}).view()).error(), errc::malformed);
}

TEST(ClusterCodec, RefusesForgedSizesOfRecordsAndBatches) {
  std::string batch_bytes(batch_of({ack_expect{}}).view());
  for (const std::size_t at : {batch_head_bytes - 4, batch_head_bytes + 1}) {
    std::string forged = batch_bytes;
    for (std::size_t i = at; i < at + 4; ++i) forged[i] = '\xff';
    EXPECT_EQ(decode(forged).error(), errc::too_large);
  }
  EXPECT_EQ(decode(std::string(bounds::batch_bytes_max + 1, '\x02')).error(), errc::too_large);
}

TEST(ClusterCodec, RefusesPositionsThatWouldOverflow) {
  for (const batch_head& head :
       {batch_head{version_max, 1, ~0ULL, 0}, batch_head{version_max, 1, 0, position_max}}) {
    EXPECT_EQ(decode(batch_of({ack_expect{}}, head).view()).error(), errc::malformed);
  }
}

TEST(ClusterCodec, GivesEachMessageTheDirectoryHeadBeforeIt) {
  const auto b = decode(batch_of({ack_expect{}, directory_head{5}, ack_expect{}, ack_expect{},
                                  directory_head{6}, ack_expect{}})
                            .view());
  std::vector<std::uint64_t> heads;
  for (const numbered_message& m : b.value().messages) heads.push_back(m.head);
  EXPECT_EQ(heads, (std::vector<std::uint64_t>{0, 5, 5, 6}));
  EXPECT_EQ(b->size_bytes, 4 * record_of(ack_expect{}).size());
}

TEST(ClusterCodec, ReadsAHelloOfAnyVersion) {
  const hello h{{7, 9}, 1ULL << 40U, true};
  const bytes sent = encode_hello(h);
  EXPECT_EQ(hex(sent.view()),
            "000107090000000000010000"
            "01");
  EXPECT_TRUE(is_hello(sent.view()));
  EXPECT_EQ(decode_hello(sent.view()).value(), h);
  EXPECT_EQ(decode_hello(std::string(sent.view()) + "later").value(), h);
  EXPECT_FALSE(is_hello(batch_of({ack_expect{}}).view()));
  for (std::size_t cut = 0; cut < sent.size(); ++cut) {
    EXPECT_EQ(decode_hello(sent.view().substr(0, cut)).error(), errc::malformed);
  }
  EXPECT_EQ(decode_hello(encode_hello({{3, 2}, 1, false}).view()).error(), errc::malformed);
}

TEST(ClusterCodec, UsesTheNewestCommonVersion) {
  EXPECT_EQ(common_version({1, 2}, {2, 3}), 2);
  EXPECT_EQ(common_version({1, 5}, {2, 3}), 3);
  EXPECT_EQ(common_version({1, 2}, {3, 4}), std::nullopt);
  EXPECT_EQ(common_version({3, 4}, {1, 2}), std::nullopt);
}

TEST(ClusterCodec, RefusesInvalidFlagsAndIds) {
  std::string body = body_of(ack_left{request_id{1}, socket_named(1)});
  body.back() = '!';
  auto record = raw_record(5, body);
  EXPECT_EQ(decode(make_batch({version_max, 1, 0}, {&record, 1}).view()).error(), errc::malformed);
  body = body_of(sockets_disconnect{"/", {}, true});
  body[body.size() - 17] = '\x02';  // The time and the serial follow the flag.
  record = raw_record(8, body);
  EXPECT_EQ(decode(make_batch({version_max, 1, 0}, {&record, 1}).view()).error(), errc::malformed);
}

TEST(ClusterCodec, RefusesToEncodeAnythingOverALimit) {
  const auto failed = [](const message& m) { return encode(m, version_max).error(); };
  const bytes large(std::string(bounds::message_bytes_max, 'x'));
  EXPECT_EQ(failed(layer_message{layer::actors, large}), errc::too_large);
  EXPECT_EQ(
      failed(layer_message{layer::actors, bytes(std::string(bounds::message_bytes_max + 1, 'x'))}),
      errc::malformed);
  EXPECT_EQ(failed(fetch_sockets{request_id{1}, std::string(bounds::name_bytes_max + 1, 'n'), {}}),
            errc::malformed);
  EXPECT_EQ(failed(sockets_join{"/", {}, {std::string(bounds::room_bytes_max + 1, 'r')}}),
            errc::malformed);
  EXPECT_EQ(failed(ack_left{}), errc::malformed);  // no socket
}

TEST(ClusterCodec, RefusesGarbageWithoutThrowing) {
  int refused_count = 0;
  seeded_random random(1);
  for (int i = 0; i < 5'000; ++i) {
    std::string noise(
        batch_of({one_of_each()[random.below(std::variant_size_v<message_variant>)]}).view());
    for (std::uint64_t n = 1 + random.below(4); n > 0; --n) {
      noise[random.below(noise.size())] = static_cast<char>(random.next());
    }
    const auto decoded = decode(noise);
    if (!decoded) {
      ++refused_count;
      continue;
    }
    // Damage within a field may give another message, but that message must be valid.
    for (const auto& entry : decoded->messages)
      EXPECT_TRUE(encode(entry.content, decoded->head.version).has_value()) << i;
  }
  EXPECT_GT(refused_count, 0);
}

}  // namespace
}  // namespace gossamer::cluster
