// A connection between nodes whose other end reads slowly.
#include "runtime/links/basp/guarded_scribe_caf.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <gtest/gtest.h>

#include <sys/socket.h>
#include <unistd.h>
#include <vector>

namespace gossamer::links {
namespace {

class GuardedScribe : public testing::Test {
 protected:
  GuardedScribe() {
    network.thread_id(std::this_thread::get_id());
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
    const guard_limits limits{1'000'000, 1'000'000};
    const auto writer = std::make_shared<tls_stream>(link_end::dialler, keys);
    std::string said;
    for (tls_stream* const end : {writer.get(), &reader, writer.get(), &reader}) {
      std::string_view input = said;
      EXPECT_TRUE(end->handshake(input).has_value());
      said = end->take_output();
    }
    scribe = caf::make_counted<guarded_scribe>(network, ends[0], limits, writer);
  }
  ~GuardedScribe() override {
    scribe->cut();
    ::close(ends[1]);
    for (int i = 0; i < 10; ++i) (void)network.try_run_once();  // CAF lets go of it
  }
  /// Bytes that count up, so that the reader notices a wrong order.
  void write(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i)
      scribe->wr_buf().push_back(static_cast<char>(written++));
    scribe->flush();
  }
  void read(std::size_t count) {
    std::vector<char> got(count);
    const auto size = ::read(ends[1], got.data(), got.size());
    std::string_view sealed(got.data(), size < 0 ? 0 : static_cast<std::size_t>(size));
    std::vector<char> plain(count);
    while (const std::size_t plain_bytes = reader.read(sealed, plain).value()) {
      for (std::size_t i = 0; i < plain_bytes; ++i)
        in_order = in_order && plain[i] == static_cast<char>(seen++);
    }
    for (int i = 0; i < 3; ++i) (void)network.try_run_once();
  }

  caf::actor_system_config config;
  caf::actor_system system{config};
  lane_multiplexer network{&system};
  link_keys keys{"", membership::key_ring(membership::aead_key{})};
  tls_stream reader{link_end::acceptor, keys};
  int ends[2] = {-1, -1};
  caf::intrusive_ptr<guarded_scribe> scribe;
  std::size_t written = 0;
  std::size_t seen = 0;
  bool in_order = true;
};

TEST_F(GuardedScribe, CountsAllThatIsUnsent) {
  write(950'000);
  read(300'000);
  EXPECT_FALSE(scribe->exceeded());
  write(950'000);  // more than a million bytes wait now
  EXPECT_TRUE(scribe->exceeded());
}

TEST_F(GuardedScribe, KeepsTheOrderAfterAPartOfAMessage) {
  write(700'000);
  read(250'000);
  scribe->flush();  // without data
  read(400'000);
  write(1'000);
  for (int i = 0; i < 100 && seen != written; ++i) read(100'000);
  EXPECT_EQ(seen, written);
  EXPECT_TRUE(in_order);
}

}  // namespace
}  // namespace gossamer::links
