// What `gossamer compat-check` says about running a project on socket.io-gossamer.
#include "gateway/program/cli/compat_node.hpp"

#include "gateway/program/cli/compat_check.hpp"

#include <boost/json/parse.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <cstdlib>
#include <fstream>

namespace gossamer::cli {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::StartsWith;

const auto runs = StartsWith("This project can run unchanged");
const auto may_run = StartsWith("This project may be able");
const auto needs_change = StartsWith("This project needs a change");

class project_folder : public testing::Test {
 protected:
  void SetUp() override {
    auto name = testing::TempDir() + "compat-XXXXXX";
    ASSERT_NE(mkdtemp(name.data()), nullptr);
    top_ = name;
    std::filesystem::create_directory(top_ / "app");
    // This broken manifest ends the search, so packages above the folder do not count.
    write_manifest("node_modules/socket.io", "{");
  }

  void TearDown() override { std::filesystem::remove_all(top_); }

  void write_manifest(const std::string& folder, std::string_view text) const {
    std::filesystem::create_directories(top_ / folder);
    std::ofstream(top_ / folder / "package.json") << text;
  }

  std::string advice(const boost::json::object& packages, std::string_view options = "{}") const {
    return advise_on_node_package(
        {{{"dependencies", packages}}, boost::json::parse(options).get_object(), top_ / "app"});
  }

  std::filesystem::path top_;
};
using CompatNode = project_folder;

TEST_F(CompatNode, JudgesTheDeclaredRange) {
  for (const auto* const range : {"4.6.0", "^4.7.2", "~4.10", "=v4.8.1", "4.6.x"})
    EXPECT_THAT(advice({{"socket.io", range}}), runs) << range;
  for (const auto* const range : {"^4.1.0", "4", "4.x", "*", "", ">=4.6", "^2 || ^4", "2fa/fork"})
    EXPECT_THAT(advice({{"socket.io", range}}), may_run) << range;
  for (const auto* const range : {"4.5.4", "~4.5.0", "^2.6.0", "3", "^5.6.0"})
    EXPECT_THAT(advice({{"socket.io", range}}), needs_change) << range;
}

TEST_F(CompatNode, PrefersTheNearestInstalledRelease) {
  write_manifest("node_modules/socket.io", R"({"version": "4.8.1"})");
  EXPECT_THAT(advice({{"socket.io", "^4.1.0"}}), AllOf(runs, HasSubstr("4.8.1 is installed")));
  write_manifest("app/node_modules/socket.io", R"({"version": "4.5.4"})");
  EXPECT_THAT(advice({{"socket.io", "^4.1.0"}}), needs_change);
  EXPECT_EQ(advice({{"socket.io-client", "^4.8.0"}}), "");
}

TEST_F(CompatNode, FindsTheCopyOfAFrameworkBehindALink) {
  const boost::json::object packages{{"socket.io", "^4.8.0"}, {"boardgame.io", "*"}};
  EXPECT_THAT(advice(packages), may_run);
  write_manifest("store/node_modules/boardgame.io", "{}");
  write_manifest("store/node_modules/socket.io", R"({"version": "3.1.2"})");
  std::filesystem::create_symlink(top_ / "store/node_modules/boardgame.io",
                                  top_ / "node_modules/boardgame.io");
  EXPECT_THAT(advice(packages), AllOf(needs_change, HasSubstr("its socket.io is 3.1.2")));
}

TEST_F(CompatNode, FindsTheCopyThatBoardgameServesWith) {
  write_manifest("node_modules/boardgame.io", "{}");
  write_manifest("node_modules/socket.io", R"({"version": "4.8.1"})");
  write_manifest("node_modules/koa-socket-2", "{}");
  write_manifest("node_modules/koa-socket-2/node_modules/socket.io", R"({"version": "3.1.2"})");
  EXPECT_THAT(advice({{"boardgame.io", "*"}}),
              AllOf(needs_change, HasSubstr("3.1.2"), HasSubstr("run one worker")));
}

TEST_F(CompatNode, NotesPackages) {
  const auto with = [this](const char* name) {
    return advice({{"socket.io", "4.8.1"}, {name, "*"}});
  };
  EXPECT_THAT(with("uWebSockets.js"), AllOf(may_run, HasSubstr("attachApp")));
  EXPECT_THAT(with("engine.io"), AllOf(may_run, HasSubstr("io.bind")));
  EXPECT_THAT(with("@socket.io/sticky"), AllOf(runs, HasSubstr("no longer needed")));
  EXPECT_THAT(with("@socket.io/cluster-adapter"), AllOf(runs, HasSubstr("no longer needed")));
  EXPECT_THAT(with("@socket.io/mongo-adapter"), AllOf(runs, HasSubstr("is kept")));
  EXPECT_THAT(with("esbuild"), AllOf(runs, HasSubstr("attach(io)")));
}

TEST_F(CompatNode, NotesOptions) {
  const boost::json::object packages{{"socket.io", "4.8.1"}};
  EXPECT_THAT(advice(packages, R"({"wsEngine": "eiows", "adapter": {}, "transports": 1})"),
              AllOf(runs, HasSubstr("replaces your `wsEngine`"), HasSubstr("is kept")));
  EXPECT_THAT(advice(packages, R"({"transports": ["polling", "webtransport"]})"), needs_change);
}

TEST_F(CompatNode, ChangesNeitherTheTableNorTheExitCodeOfAPort) {
  write_manifest("app", R"({"dependencies": {"socket.io": "^4.0.0"}})");
  write_manifest("app/node_modules/socket.io", R"({"version": "4.5.4"})");
  std::array<std::string, 3> words{"gossamer", "compat-check", top_ / "app/package.json"};
  std::array arguments{words[0].data(), words[1].data(), words[2].data()};
  testing::internal::CaptureStdout();
  testing::internal::CaptureStderr();
  const auto code = run_compat_check(3, arguments.data());
  EXPECT_EQ(testing::internal::GetCapturedStdout(),
            "same     socket.io as 4.8. Clients of 1.x and 2.x need `allow_eio3`\n");
  EXPECT_THAT(testing::internal::GetCapturedStderr(),
              AllOf(needs_change, HasSubstr("gossamer run app.js")));
  EXPECT_EQ(code, 0);
}

}  // namespace
}  // namespace gossamer::cli
