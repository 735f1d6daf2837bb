// Files from disk and from memory, and the compression of answers.
#include "gateway/http/descriptor_share.hpp"
#include "tests/unit/http/application_files.hpp"
#include "tests/unit/routing/web.hpp"

#include <filesystem>
#include <fstream>
#include <gossamer/testing.hpp>
#include <sys/stat.h>
#include <zlib.h>

namespace gossamer::http {
namespace {

namespace fs = std::filesystem;

class disk_site : public web {
 protected:
  disk_site() {
    for (const char* name :
         {"secret", "www/.env", "www/.well-known/a", "www/sub/index.html", "www/a.mp4"})
      write(name, "0123456789");
    app.use(
        [](responder& out, const route_next& next) {
          out.header("Cache-Control", "max-age=60");
          next();
        },
        compression());
    app.use("/disk/private", [] { return error(403); });
    app.use("/disk", serve_files(root / "www"));
    app.use("/memory", serve_static(root / "www"));
    EXPECT_TRUE(io.serve_directory("/mounted", root / "www"));
    app.get("/sent/*", [this](const routed_request& asked, responder& out) {
      out.send_file(root / "www", asked.param("*"));
    });
  }
  ~disk_site() override { fs::remove_all(root); }
  void write(const std::string& name, const std::string& content) const {
    fs::create_directories((root / name).parent_path());
    std::ofstream(root / name) << content;
  }

  const fs::path root = ::mkdtemp((::testing::TempDir() + "gossamer-disk-XXXXXX").data());
};
using DiskFiles = disk_site;

TEST_F(DiskFiles, AllServersKnowRangesAndConditions) {
  for (const std::string at : {"GET /disk", "GET /memory", "GET /mounted", "GET /sent"}) {
    SCOPED_TRACE(at);
    const auto whole = ask(at + "/a.mp4");
    EXPECT_EQ(whole.header("Content-Type"), "video/mp4");
    EXPECT_EQ(whole.header("Cache-Control"), "max-age=60");
    const std::pair<std::string, std::string> cases[] = {
        {"Range: bytes=2-4", "206 234"},
        {"Range: bytes=7-", "206 789"},
        {"Range: bytes=-2", "206 89"},
        {"Range: bytes=9-99999999999999999999999", "206 9"},
        {"Range: bytes=10-", "416 "},
        {"Range: bytes=-0", "416 "},
        {"Range: bytes=4-2", "200 0123456789"},
        {"Range: bytes=0-1,3-4", "200 0123456789"},
        {"Range: bytes=0-0\r\nIf-Range: \"old\"", "200 0123456789"},
        {"Range: bytes=0-0\r\nIf-Range: " + whole.header("ETag"), "206 0"},
        {"If-None-Match: " + whole.header("ETag"), "304 "},
        {"If-Match: \"old\"", "412 "}};
    for (const auto& [fields, expected] : cases)
      EXPECT_EQ(said(at + "/a.mp4", fields + "\r\n"), expected) << fields;
    EXPECT_EQ(ask(at + "/a.mp4", "Range: bytes=-2\r\n").header("Content-Range"), "bytes 8-9/10");
    EXPECT_EQ(ask(at + "/.well-known/a").status, 200U);
  }
  const std::string modified = ask("GET /disk/a.mp4").header("Last-Modified");
  EXPECT_EQ(ask("GET /disk/a.mp4", "If-Modified-Since: " + modified + "\r\n").status, 304U);
  EXPECT_EQ(ask("GET /disk/a.mp4", "If-Unmodified-Since: " + http_date(0) + "\r\n").status, 412U);
}

TEST_F(DiskFiles, AFolderWithoutItsSlashIsRedirected) {
  app.use("/top", serve_files(root / "www/sub"));
  ASSERT_TRUE(io.serve_directory("/été", root / "www/sub"));
  for (const std::string at :
       {"/disk/sub", "/memory/sub", "/mounted/sub", "/top", "/%C3%A9t%C3%A9"}) {
    const std::string location = ask("GET " + at + "?a=1").header("Location");
    EXPECT_EQ(resolved(at, location), at + "/?a=1");
    EXPECT_EQ(resolved("/proxy" + at, location), "/proxy" + at + "/?a=1");
    EXPECT_EQ(said("GET " + at + "/"), "200 0123456789");
  }
}

TEST_F(DiskFiles, NothingOutsideOrBehindAGuardIsReachable) {
  write("www/private/a", "secret");
  fs::create_symlink(root / "secret", root / "www/link");
  fs::create_symlink(root / "secret", root / "www/index.html");
  fs::create_directory_symlink(root, root / "www/up");
  ASSERT_EQ(::mkfifo((root / "www/pipe").c_str(), 0600), 0);
  for (const std::string name :
       {"../secret", "%2e%2e/secret", "..%2Fsecret", "sub/../../secret", "link", "up/secret", "",
        ".env", "%2Eenv", "pipe", "a.mp4%00", "a.mp4/", "./private/a"}) {
    EXPECT_EQ(ask("GET /disk/" + name).status, 404U) << name;
    EXPECT_EQ(ask("GET /sent/" + name).status, 404U) << name;
  }
  EXPECT_EQ(ask("GET /sent/" + (root / "secret").string()).status, 404U);
  EXPECT_EQ(ask("GET /disk//private/a").status, 404U);
  EXPECT_EQ(ask("GET /disk/%70rivate%2Fa").header("Location"), "./private/a");
}

TEST_F(DiskFiles, ALargeNewFileKeepsItsPlaceAmongAnswers) {
  std::string large;
  while (large.size() < (33U << 20U)) large += std::to_string(large.size()) + std::string(999, ' ');
  write("www/large", large);
  write("www/empty", "");
  gossamer::test::test_client client(port);
  for (const std::string name : {"large", "empty", "a.mp4"})
    client.send("GET /disk/" + name + " HTTP/1.1\r\nHost: h\r\n\r\n");
  EXPECT_TRUE(client.answer().body == large);
  EXPECT_EQ(client.answer().header("Content-Length"), "0");
  EXPECT_EQ(client.answer().body, "0123456789");
}

TEST_F(DiskFiles, ADownloadTakesNoneOfTheLastDescriptors) {
  gossamer::test::test_client client(port);
  const auto download = [&client](const std::string& name) {
    client.send("GET /disk/" + name + " HTTP/1.1\r\nHost: h\r\n\r\n");
    return client.answer().status;
  };
  EXPECT_EQ(download("absent"), 404U);  // The server has accepted the connection.
  test::application_files files;
  files.fill_up_to(requests_within(test::application_files::limit));
  EXPECT_EQ(download("a.mp4"), 503U);
  files.close_all();
  EXPECT_EQ(download("a.mp4"), 200U);
}

TEST_F(DiskFiles, TextIsCompressedUnlessItIsARange) {
  write("www/a.csv", std::string(5000, 'x'));
  app.get("/text/:size", [](param<"size", std::size_t> size) { return std::string(*size, 'x'); });
  const std::string accepts = "Accept-Encoding: deflate\r\n";
  for (const auto& [path, size] : std::map<std::string, uLongf>{
           {"/disk/a.csv", 5000}, {"/text/2000", 2000}, {"/text/99999", 99999}}) {
    const auto got = ask("GET " + path, accepts);
    EXPECT_EQ(got.header("Content-Encoding") + " " + got.header("Vary"), "deflate Accept-Encoding");
    std::vector<Bytef> plain(size);
    const std::vector<Bytef> packed(got.body.begin(), got.body.end());
    uLongf room = size;
    ASSERT_EQ(::uncompress(plain.data(), &room, packed.data(), packed.size()), Z_OK);
    EXPECT_EQ(std::string(plain.begin(), plain.end()), ask("GET " + path).body);
  }
  EXPECT_EQ(said("GET /text/3", accepts), "200 xxx");
  EXPECT_EQ(ask("GET /disk/a.csv", accepts + "Range: bytes=1000-\r\n").body.size(), 4000U);
}

TEST_F(DiskFiles, AreServedInTheTestKit) {
  gossamer::testing::server kit;
  kit.http().on_error([this](responder& out) { out.send_file(root / "secret"); });
  kit.http().get("/", [this](responder& out) { out.send_file(root / "missing"); });
  kit.http().post("/late", [&kit](const std::vector<int>& numbers) -> task<int> {
    co_await kit.sleep(std::chrono::seconds(5));
    co_return numbers.at(0) + numbers.at(1);
  });
  const response page = kit.request("GET", "/", {.headers = {{"Range", "bytes=0-0"}}});
  EXPECT_EQ(std::to_string(page.status) + " " + page.body, "404 0123456789");
  const auto late = kit.start_request("POST", "/late", {.json = boost::json::array{1, 1}});
  EXPECT_THROW((void)late.get(), std::logic_error);
  kit.advance(std::chrono::seconds(6));
  EXPECT_EQ(late.get().body, "2");
}

using HttpRequests = web;

TEST_F(HttpRequests, MatchLettersBeyondAsciiInEachSpelling) {
  router inner;
  inner.use("/café/privé", [] { return error(403); });
  inner.get("/café/:name", [](const param<"name", std::string>& name) { return *name; });
  app.use(inner);
  for (const std::string e : {"%C3%A9", "%c3%a9"}) {
    const std::string line = "GET /caf" + e;
    EXPECT_EQ(said(line + "/th%C3%A9"), "200 thé");
    EXPECT_EQ(ask((line + "/priv").append(e)).status, 403U);
  }
}

TEST_F(HttpRequests, WithTooManyChunksGetTheUsual413) {
  app.configure({.body_bytes_max = 4});
  app.use(cors());
  app.post("/", [] { return "ran"; });
  gossamer::test::test_client client(port);
  client.send(
      "POST / HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n3\r\ndef\r\n");
  const auto got = client.answer();
  EXPECT_EQ("413 " + got.body, said("POST /", "", "abcdef"));
  EXPECT_EQ(got.header("Access-Control-Allow-Origin"), "*");
}

TEST_F(DiskFiles, FollowLinksOnlyToVisibleFilesOfTheirFolder) {
  write("www/..2026/js/app.htm", "page");
  fs::create_directory_symlink("..2026", root / "www/..data");
  fs::create_directory_symlink("..data/js", root / "www/js");
  fs::create_symlink(".env", root / "www/env");
  fs::create_symlink("../secret", root / "www/out");
  app.use("/again", serve_static(root / "www"));
  for (const std::string at : {"GET /disk", "GET /sent", "GET /again"}) {
    EXPECT_EQ(said(at + "/js/app.htm"), "200 page") << at;
    for (const char* name : {"/env", "/out", "/..data/js/app.htm"})
      EXPECT_EQ(ask(at + name).status, 404U) << at << name;
  }
}

TEST_F(DiskFiles, KnowAllFormsOfDatesAndNoFuture) {
  for (const std::string date : {"Sun, 06 Nov 1994 08:49:37 GMT", "Sunday, 06-Nov-94 08:49:37 GMT",
                                 "Sun Nov  6 08:49:37 1994"})
    EXPECT_EQ(ask("GET /disk/a.mp4", "If-Unmodified-Since: " + date + "\r\n").status, 412U) << date;
  for (const std::string date : {"Sun", "Sun, 06 Nov 1994", "yesterday"})
    EXPECT_EQ(ask("GET /disk/a.mp4", "If-Unmodified-Since: " + date + "\r\n").status, 200U) << date;
  fs::last_write_time(root / "www/a.mp4",
                      fs::file_time_type::clock::now() + std::chrono::hours(48));
  EXPECT_EQ(
      ask("GET /disk/a.mp4", "If-Modified-Since: " + http_date(std::time(nullptr) + 3600) + "\r\n")
          .status,
      304U);
}

TEST_F(DiskFiles, AllAnswersAgreeWithTheCompressedOne) {
  write("www/long.txt", std::string(50'000, 'x'));
  const std::string gzip = "Accept-Encoding: gzip\r\n";
  const auto whole = ask("GET /disk/long.txt", gzip);
  ASSERT_EQ(whole.header("Content-Encoding"), "gzip");
  EXPECT_EQ(ask("GET /disk/long.txt", gzip + "If-None-Match: " + whole.header("ETag") + "\r\n")
                .header("ETag"),
            whole.header("ETag"));
  EXPECT_EQ(ask("GET /disk/long.txt", gzip + "Range: bytes=0-9\r\n").header("Vary"),
            "Accept-Encoding");
  gossamer::test::test_client client(port);
  client.send("HEAD /disk/long.txt HTTP/1.1\r\nHost: h\r\n" + gzip + "\r\n");
  EXPECT_EQ(client.answer(true).header("Content-Length"), whole.header("Content-Length"));
}

TEST_F(DiskFiles, ReachAClientThatHasHalfClosed) {
  write("www/long.mp4", std::string(3'000'000, 'x'));
  gossamer::test::test_client client(port);
  client.send(
      "GET /disk/long.mp4 HTTP/1.1\r\nHost: h\r\n\r\nGET /sent/a.mp4 HTTP/1.1\r\nHost: h\r\n\r\n");
  ::shutdown(client.fd(), SHUT_WR);
  EXPECT_EQ(client.answer().body.size(), 3'000'000U);
  EXPECT_EQ(client.answer().body, "0123456789");
}

}  // namespace
}  // namespace gossamer::http
