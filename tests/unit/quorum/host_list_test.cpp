// The protocol is tested in tests/simulation/votes.
#include "runtime/quorum/host_list.hpp"

#include "runtime/base/small_file.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

namespace gossamer::quorum {
namespace {

saved_votes changing_list() {
  const ballot author{2, 811304717120};
  return {
      "web1@10.0.0.1",
      {author,
       {1799532000000000, author, 1},
       {{"web1@10.0.0.1", "web2@10.0.0.2"}, {"web1@10.0.0.1", "web2@10.0.0.2", "web3@10.0.0.3"}}}};
}

TEST(SavedVotes, OpensTheFileOfRelease09) {
  EXPECT_EQ(saved_votes::parse(read_small_file(HOSTS_FILE, text_file_bytes_max).value()),
            changing_list());
}

TEST(SavedVotes, ReadsWhatItHasWritten) {
  const saved_votes keywords{"end", {{}, {UINT64_MAX}, {{"end", "next", "voter"}}}};
  for (const saved_votes& saved : {changing_list(), saved_votes{"alone"}, keywords})
    EXPECT_EQ(saved_votes::parse(saved.text()), saved);
}

TEST(SavedVotes, RefusesEachCutFile) {
  const std::string text = changing_list().text();
  for (std::size_t size = 0; size + 1 < text.size(); ++size)
    EXPECT_EQ(saved_votes::parse(text.substr(0, size)), std::nullopt) << size;
}

TEST(SavedVotes, RefusesOtherVersionsAndListsThatContradictTheirStamps) {
  for (const char* const text :
       {"gossamer hosts 2 self a promise 0 0 stamp 1 0 0 0 voter a end",
        "gossamer hosts 1 self a promise 0 0 stamp 1 0 0 0 end",
        "gossamer hosts 1 self a promise 0 0 stamp 0 0 0 0 voter a end",
        "gossamer hosts 1 self a promise 0 x stamp 1 0 0 0 voter a end",
        "gossamer hosts 1 self \x01 promise 0 0 stamp 1 0 0 0 voter a end"})
    EXPECT_EQ(saved_votes::parse(text), std::nullopt) << text;
}

TEST(HostName, KeepsAShortVisibleName) {
  EXPECT_EQ(host_name("web-1@fd00::1"), "web-1@fd00::1");
  EXPECT_EQ(host_name(std::string(64, 'a')), std::string(64, 'a'));
}

TEST(HostName, MakesDistinctWordsOfOtherTexts) {
  const std::string long_name(64, 'a');
  std::set<std::string> names;
  for (const std::string& text : std::vector<std::string>{"a b", "a\nb", "a_b", "aéb", "aèb",
                                                          long_name + "1", long_name + "2"}) {
    const std::string name = host_name(text);
    EXPECT_THAT(name, ::testing::MatchesRegex("[!-~]{1,64}"));
    EXPECT_EQ(host_name(name), name);
    EXPECT_TRUE(names.insert(name).second) << name;
  }
}

}  // namespace
}  // namespace gossamer::quorum
