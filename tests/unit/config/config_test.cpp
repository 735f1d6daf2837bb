#include "gateway/program/config/config.hpp"

#include "gateway/program/config/program_log.hpp"
#include "gossamer/ascii.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <fmt/format.h>
#include <fstream>
#include <iterator>
#include <set>

namespace gossamer::config {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

std::vector<given_value> from_file(std::string_view text) {
  auto read = read_file(text, "a.toml");
  if (auto* values = std::get_if<std::vector<given_value>>(&read)) return *values;
  ADD_FAILURE() << std::get_if<problem>(&read)->text;
  return {};
}
std::string complaint_about(std::string_view text) {
  const auto read = read_file(text, "a.toml");
  if (const auto* wrong = std::get_if<problem>(&read)) return wrong->text;
  effective_settings config;
  const auto wrong = config.apply(*std::get_if<std::vector<given_value>>(&read));
  return wrong ? wrong->text : "no complaint";
}
given_value by_flag(std::string key, std::vector<std::string> values) {
  return {key, std::move(values), "--" + key};
}
std::optional<problem> apply_flag(effective_settings& to, std::string key,
                                  std::vector<std::string> values) {
  return to.apply({by_flag(std::move(key), std::move(values))});
}

TEST(Config, IsUtf8WithOrWithoutAMark) {
  EXPECT_EQ(from_file("\xef\xbb\xbfport = 1\r\n").at(0).key, "port");
  EXPECT_EQ(complaint_about(std::string("\xff\xfe#\0", 4)),
            "a.toml: begins with a UTF-16 mark: run iconv -f UTF-16 -t UTF-8 'a.toml' > COPY, "
            "and replace its content with that of COPY");
}

TEST(Config, HasTheDefaultsOfTheLibrary) {
  const effective_settings config;
  const options library;
  EXPECT_EQ(config.values().port, 3000);
  EXPECT_EQ(config.values().server.ping_interval, library.ping_interval);
  EXPECT_EQ(config.values().server.max_http_buffer_size, library.max_http_buffer_size);
  EXPECT_EQ(config.check(), std::nullopt);
}

TEST(Config, ReadsEveryKindFromAFile) {
  effective_settings config;
  const auto values = from_file(
      "host = \"127.0.0.1\"\nport = 8080\npin_cpus = true\ntransports = [\"websocket\"]\n"
      "ping_interval = 1_000\nlog_format = 'json'\n");
  ASSERT_EQ(config.apply(values), std::nullopt);
  EXPECT_EQ(config.values().host, "127.0.0.1");
  EXPECT_EQ(config.values().port, 8080);
  EXPECT_TRUE(config.values().server.pin_cpus);
  EXPECT_EQ(config.values().server.transports, std::vector<std::string>{"websocket"});
  EXPECT_EQ(config.values().server.ping_interval, milliseconds(1000));
  EXPECT_EQ(config.values().log_format, "json");
}

TEST(Config, PrefersFlagsToTheEnvironmentAndTheEnvironmentToTheFile) {
  effective_settings config;
  ASSERT_EQ(config.apply(from_file("port = 1\nlanes = 1\npath = \"/a\"\n")), std::nullopt);
  const auto environment = read_environment([](const std::string& name) {
    if (name == "GOSSAMER_PORT") return std::optional<std::string>("2");
    if (name == "GOSSAMER_LANES") return std::optional<std::string>("2");
    return std::optional<std::string>();
  });
  ASSERT_EQ(config.apply(environment), std::nullopt);
  ASSERT_EQ(apply_flag(config, "port", {"3"}), std::nullopt);

  EXPECT_EQ(config.values().port, 3);
  EXPECT_EQ(config.values().server.lanes, 2U);
  EXPECT_EQ(config.values().server.path, "/a");
  const auto shown = config.print();
  EXPECT_THAT(shown, testing::ContainsRegex("port = 3 +# --port\n"));
  EXPECT_THAT(shown, testing::ContainsRegex("lanes = 2 +# GOSSAMER_LANES\n"));
  EXPECT_THAT(shown, testing::ContainsRegex("path = \"/a\" +# a.toml:3\n"));
  EXPECT_THAT(shown, testing::ContainsRegex("host = \"127.0.0.1\" +# default\n"));
}

TEST(Config, ReadsBackWhatItPrints) {
  effective_settings config;
  ASSERT_EQ(apply_flag(config, "web_dir", {"a \"quoted\"\\ \n folder"}), std::nullopt);
  ASSERT_EQ(apply_flag(config, "cors_origins", {"https://a.example", "https://b.example"}),
            std::nullopt);
  effective_settings again;
  ASSERT_EQ(again.apply(from_file(config.print())), std::nullopt);
  EXPECT_EQ(again.values().web_dir, "a \"quoted\"\\ \n folder");
  EXPECT_EQ(again.values().cors_origins, config.values().cors_origins);
  auto before = config.values();
  auto after = again.values();
  for (std::size_t i = 0; i < known_options().size(); ++i) {
    EXPECT_EQ(toml_text(all_options(after)[i].value), toml_text(all_options(before)[i].value));
  }
}

TEST(Config, NamesTheLineOfAnUnknownKeyAndTheKnownKeys) {
  EXPECT_EQ(complaint_about("port = 1\n\nprot = 2\n"),
            "a.toml:3: unknown key 'prot'; did you mean port?");
  EXPECT_THAT(complaint_about("[server]\nport = 1\n"),
              AllOf(StartsWith("a.toml:1: unknown key 'server'; known are add_trailing_slash, "),
                    HasSubstr("ping_interval")));
}

TEST(Config, NamesTheAllowedValues) {
  EXPECT_EQ(complaint_about("host = 'x'\nport = 65536\n"),
            "a.toml:2: port = '65536': must be 0 to 65535");
  EXPECT_EQ(complaint_about("port = '80'\n"), "a.toml:1: port: must be a number: 0 to 65535");
  EXPECT_EQ(complaint_about("port = 8.5\n"), "a.toml:1: port: must be a number: 0 to 65535");
  EXPECT_EQ(
      complaint_about("transports = ['polling', 'pigeon']\n"),
      "a.toml:1: transports = 'polling,pigeon': must be of polling and websocket, at least one");
  EXPECT_EQ(
      complaint_about("transports = ['polling', 1]\n"),
      "a.toml:1: transports: must be a list of texts: of polling and websocket, at least one");
  EXPECT_EQ(complaint_about("pin_cpus = 1\n"), "a.toml:1: pin_cpus: must be true or false");
  EXPECT_EQ(complaint_about("log_level = 'loud'\n"),
            "a.toml:1: log_level = 'loud': must be debug, info, warn, error or off");
}

TEST(Config, TakesNamedValuesInAnyLetterCase) {
  const std::string text =
      "app = 'Backend'\nlog_level = 'WARN'\nlog_format = 'JSON'\nparser = 'MsgPack'\n"
      "redis_parser = 'JSON'\ncluster_profile = 'WAN'\ncluster_on_gap = 'Reconnect'\n"
      "cluster_advertise = 'AUTO'\ntransports = ['WebSocket', 'POLLING']\ncookie = 'True'\n"
      "hooks = ['Connect', 'JOIN', 'Event', 'Disconnect']\ntrusted_proxies = ['Unix']\n";
  effective_settings mixed;
  effective_settings lower;
  ASSERT_EQ(mixed.apply(from_file(text)), std::nullopt);
  ASSERT_EQ(lower.apply(from_file(lower_case(text))), std::nullopt);
  EXPECT_EQ(mixed.print(), lower.print());
  EXPECT_EQ(complaint_about("history_rules = ['a:* size=Unlimited']"), "no complaint");
}

TEST(Config, KeepsTheLetterCaseOfOtherTexts) {
  effective_settings config;
  ASSERT_EQ(config.apply(from_file("cluster_advertise = 'enP1s0'\nweb_dir = 'JSON'")),
            std::nullopt);
  EXPECT_EQ(config.values().server.cluster.advertise, "enP1s0");
  EXPECT_EQ(config.values().web_dir, "JSON");
  EXPECT_EQ(complaint_about("app = 'Shop'"), "a.toml:1: app = 'Shop': must be chat or backend");
  EXPECT_EQ(complaint_about("app = ''"), "a.toml:1: app = '': must be chat or backend");
}

TEST(Config, NamesTheLineOfABadFile) {
  EXPECT_THAT(complaint_about("port = 1\nhost = \n"), StartsWith("a.toml:2: "));
  EXPECT_THAT(complaint_about("port = 1\nport = 2\n"), StartsWith("a.toml:2: "));
  EXPECT_THAT(complaint_about("\xff\xfd\xff"), StartsWith("a.toml:1: "));
}

TEST(Config, RefusesBadNumbersFromEverySource) {
  for (const char* text : {"", " 1", "1 ", "-1", "0x10", "1e3", "99999999999999999999"}) {
    effective_settings config;
    const auto wrong = apply_flag(config, "port", {text});
    ASSERT_TRUE(wrong) << text;
    EXPECT_EQ(wrong->text, "--port: port = '" + std::string(text) + "': must be 0 to 65535");
    EXPECT_EQ(config.values().port, 3000);
  }
  effective_settings config;
  EXPECT_TRUE(apply_flag(config, "port", {}));
  EXPECT_TRUE(apply_flag(config, "port", {"1", "2"}));
  EXPECT_TRUE(apply_flag(config, "ping_interval", {"0"}));
  EXPECT_TRUE(apply_flag(config, "lanes", {"65"}));
  EXPECT_TRUE(apply_flag(config, "transports", {}));
}

TEST(Config, SplitsListsOfTheEnvironmentAtCommas) {
  const auto values = read_environment([](const std::string& name) {
    return name == "GOSSAMER_TRANSPORTS" ? std::optional<std::string>("websocket,polling")
                                         : std::nullopt;
  });
  ASSERT_EQ(values.size(), 1U);
  EXPECT_EQ(values[0].place, "GOSSAMER_TRANSPORTS");
  EXPECT_EQ(values[0].values, (std::vector<std::string>{"websocket", "polling"}));
}

TEST(Config, SuggestsASimilarKey) {
  EXPECT_THAT(complaint_about("prot = 2\n"), HasSubstr("'prot'; did you mean port?"));
  EXPECT_THAT(complaint_about("ping-interval = 2\n"), HasSubstr("did you mean ping_interval?"));
  EXPECT_THAT(complaint_about("something_else = 2\n"), Not(HasSubstr("did you mean")));
}

TEST(Config, RefusesAMisspeltVariable) {
  const auto checked = [](std::vector<std::string> names) {
    return check_unknown_variables(names);
  };
  using names = std::vector<std::string>;
  EXPECT_EQ(std::get<names>(checked({"PATH", "GOSSAMER_PORT", "GOSSAMER_CONFIG"})), names{});
  EXPECT_EQ(std::get<problem>(checked({"GOSSAMER_PING_INTERVALL"})).text,
            "GOSSAMER_PING_INTERVALL: unknown variable; did you mean GOSSAMER_PING_INTERVAL?");
  EXPECT_EQ(std::get<problem>(checked({"GOSSAMER_LISTENS"})).text,
            "GOSSAMER_LISTENS: unknown variable; did you mean GOSSAMER_LISTEN?");
  // The variable of another program, like those that containers get for a service named gossamer.
  EXPECT_EQ(std::get<names>(checked({"GOSSAMER_SERVICE_HOST", "gossamer_prot"})),
            names{"GOSSAMER_SERVICE_HOST"});
  EXPECT_TRUE(near_options(std::string(1'000'000, 'p')).empty());
}

TEST(Config, ReadsAddresses) {
  EXPECT_EQ(read_address("127.0.0.1:80"), (address{"127.0.0.1", 80}));
  EXPECT_EQ(read_address("[::1]:0"), (address{"::1", 0}));
  EXPECT_EQ(read_address("localhost:80"), (address{"localhost", 80}));
  EXPECT_EQ(read_address("unix:/run/a:b"), (address{"unix:/run/a:b", 0}));
  for (const char* text :
       {"", ":", ":80", "80", "1.2.3.4", "1.2.3.4:", "1.2.3.4:65536", "::1:80", "[1.2.3.4]:80",
        "[::1]", "[]:80", "1.2.3.4:-1", "1.2.3.4: 80", "unix:"}) {
    EXPECT_EQ(read_address(text), std::nullopt) << text;
  }
}

TEST(Config, PrefersAddressesToHostAndPort) {
  effective_settings config;
  ASSERT_EQ(apply_flag(config, "port", {"81"}), std::nullopt);
  EXPECT_EQ(addresses(config.values()), (std::vector<address>{{"127.0.0.1", 81}}));
  ASSERT_EQ(apply_flag(config, "listen", {"127.0.0.1:1", "[::1]:2"}), std::nullopt);
  EXPECT_EQ(addresses(config.values()), (std::vector<address>{{"127.0.0.1", 1}, {"::1", 2}}));
  EXPECT_EQ(complaint_about("listen = ['127.0.0.1']\n"),
            "a.toml:1: listen = '127.0.0.1': must be addresses as 127.0.0.1:3000, [::1]:3000, "
            "localhost:3000 or unix:/path");
}

TEST(Config, ChecksOptionsThatDependOnEachOther) {
  effective_settings half;
  ASSERT_EQ(apply_flag(half, "tls_cert", {"a.pem"}), std::nullopt);
  ASSERT_TRUE(half.check());
  EXPECT_THAT(half.check()->text, HasSubstr("tls_key"));
  effective_settings upside_down;
  ASSERT_EQ(apply_flag(upside_down, "send_hard_bytes", {"10"}), std::nullopt);
  EXPECT_EQ(
      upside_down.check(),
      problem{"send_hard_bytes: must be at least send_soft_bytes, but they are 10 and 262144"});
}

TEST(Config, KeepsTheValuesOfAGroupThatIsOff) {
  effective_settings config;
  ASSERT_EQ(config.apply(from_file("connection_state_recovery_bytes_max = 1000\n"
                                   "per_message_deflate_level = 3\ncookie_name = 'sid'\n")),
            std::nullopt);
  EXPECT_FALSE(config.values().connection_state_recovery);
  ASSERT_EQ(apply_flag(config, "connection_state_recovery", {"true"}), std::nullopt);
  EXPECT_TRUE(config.values().connection_state_recovery);
  const auto& server = config.values().server;
  EXPECT_EQ(server.connection_state_recovery->bytes_max, 1000U);
  EXPECT_EQ(server.connection_state_recovery->sessions_max, 0U);
  EXPECT_EQ(server.per_message_deflate->level, 3);
  EXPECT_EQ(server.cookie->name, "sid");
}

TEST(Config, NamesTheAllowedValuesOfGroupsAndParser) {
  EXPECT_EQ(
      complaint_about("port = 1\nconnection_state_recovery_bytes_max = 0\n"),
      "a.toml:2: connection_state_recovery_bytes_max = '0': must be 1 to 1099511627776 bytes");
  EXPECT_EQ(complaint_about("per_message_deflate_level = 4294967297\n"),
            "a.toml:1: per_message_deflate_level = '4294967297': must be 1 to 9");
  EXPECT_EQ(complaint_about("connection_state_recovery = 1\n"),
            "a.toml:1: connection_state_recovery: must be true or false");
  EXPECT_EQ(complaint_about("parser = 'json'\n"),
            "a.toml:1: parser = 'json': must be default or msgpack");
}

TEST(Config, HasUniqueNames) {
  std::set<std::string> names;
  for (const auto& one : known_options()) {
    EXPECT_TRUE(names.insert(flag_of(one.name)).second) << one.name;
    EXPECT_THAT(variable_of(one.name), testing::MatchesRegex("GOSSAMER_[A-Z][A-Z0-9_]*"));
  }
}

// With GOLDEN_REWRITE=1 the test writes the table into the page.
TEST(Config, MatchesThePageOfOptions) {
  const std::string file = GOSSAMER_SOURCE_DIR "/docs/reference/options.md";
  std::ifstream in(file);
  const std::string page{std::istreambuf_iterator<char>(in), {}};
  const std::string head = "| Option | Default | Allowed | What it is |\n|---|---|---|---|\n";
  auto table = head;
  for (const auto& one : known_options()) {
    table += fmt::format("| `{}` | `{}` | {} | {} |\n", one.name, toml_text(one.value),
                         allowed_text(one), one.help);
  }
  const auto start = page.find(head);
  ASSERT_NE(start, std::string::npos) << file;
  if (std::getenv("GOLDEN_REWRITE") != nullptr) {
    std::ofstream(file) << page.substr(0, start) << table;
  } else {
    EXPECT_EQ(page.substr(start), table);
  }
}

TEST(ProgramLog, WritesTextAndJson) {
  const std::chrono::system_clock::time_point when(std::chrono::milliseconds(1'700'000'000'042));
  EXPECT_EQ(log_line(log_format::text, when, log_level::warn, "a \"b\"\n\\ c=1"),
            "2023-11-14T22:13:20.042Z warn a \"b\"\\u000a\\ c=1");
  EXPECT_EQ(
      log_line(log_format::json, when, log_level::info, "a \"b\"\n\\ c=1"),
      R"({"time":"2023-11-14T22:13:20.042Z","level":"info","message":"a \"b\"\u000a\\ c=1"})");
}

}  // namespace
}  // namespace gossamer::config
