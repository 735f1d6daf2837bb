// Defines the flags of `gossamer bench`, and refuses wrong combinations before a load test starts.
#include "gateway/program/cli/bench_options.hpp"

#include "gateway/program/bench/stamp.hpp"
#include "gateway/program/bench/test_run.hpp"
#include "gateway/program/cli/arguments.hpp"
#include "gossamer/ascii.hpp"
#include "runtime/base/small_file.hpp"

#include <boost/json/parse.hpp>

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <span>
#include <stdexcept>

namespace gossamer::cli {
namespace {

using bench::scenario_kind;

constexpr const char* bench_introduction =
    "Puts load on any Socket.IO server, and checks what comes back.\n\n"
    "  gossamer bench SCENARIO URL...             one test\n"
    "  gossamer bench capacity [SCENARIO] URL...  raises the load until a threshold is passed\n\n"
    "Scenarios, and what the server must do for them:\n"
    "  idle        clients connect and stay\n"
    "  echo        it emits `echo` back to the sender\n"
    "  broadcast   it emits `broadcast` to all clients\n"
    "  rooms       it acks `join`, and emits `room` to the room in the first argument\n"
    "  churn       clients connect and leave\n"
    "  http        plain requests\n"
    "  FILE.toml   a script with your own events\n\n"
    "The path of a URL is the namespace. Exit codes: 0 passed, 1 failed, 2 could not run,\n"
    "130 interrupted.";

constexpr std::pair<std::string_view, scenario_kind> built_in_scenarios[] = {
    {"idle", scenario_kind::idle},           {"echo", scenario_kind::echo},
    {"broadcast", scenario_kind::broadcast}, {"rooms", scenario_kind::rooms},
    {"churn", scenario_kind::churn},         {"http", scenario_kind::http},
};

/// Checks that a number is in a range. CLI::Range would let NaN pass, and prints many zeros.
CLI::Validator between(double minimum, double maximum) {
  const auto check = [minimum, maximum](const std::string& text) {
    double value = 0;
    const bool fits =
        CLI::detail::lexical_cast(text, value) && value >= minimum && value <= maximum;
    return fits ? "" : fmt::format("{} is not a number from {} to {}", text, minimum, maximum);
  };
  return {check, ""};
}

std::string content_of(const std::string& file) {
  auto content = read_whole_file(file);
  if (!content) throw std::invalid_argument(file + ": no such file can be read");
  return std::move(*content);
}

bool is_token(std::string_view text) {
  const auto fits = [](char c) { return c > ' ' && c < 127 && c != ':'; };
  return !text.empty() && std::ranges::all_of(text, fits);
}

class bench_arguments {
 public:
  bench_arguments() {
    app_.add_option("scenario_and_urls", words_, "with several URLs, the clients alternate");
    add_load();
    add_clients();
    add_results();
  }

  std::variant<bench_options, int> read(int argc, char** argv) {
    try {
      app_.parse(argc, argv);
    } catch (const CLI::ParseError& error) {
      return refuse(app_, error);
    }
    read_words();
    refuse_unused();
    read_requests();
    choose_defaults();
    if (options_.capacity) read_capacity(*options_.capacity);
    return std::move(options_);
  }

 private:
  template <class T>
  void add(const char* flag, const char* type, T& target, const char* help,
           const CLI::Validator& check = {}) {
    auto* const option = app_.add_option(flag, target, help)->type_name(type)->transform(check);
    option->group(group_)->allow_extra_args(false);
    if constexpr (std::integral<T>) option->transform(without_leading_zeros);
  }
  void add_time(const char* flag, duration& target, double minimum, const char* help) {
    const auto set = [&target](const double& count) {
      target = std::chrono::duration_cast<duration>(std::chrono::duration<double>(count));
    };
    auto* const option = app_.add_option_function<double>(flag, set, help)->type_name("SECONDS");
    option->check(between(minimum, 604'800))->group(group_);
  }
  void add_flag(const char* flag, bool& target, const char* help) {
    app_.add_flag(flag, target, help)->group(group_);
  }

  void add_load() {
    group_ = "Load";
    add("--clients", "N", config_.clients, "(100)", between(1, 1e7));
    add("--rate", "N", config_.rate, "sent a second, by all clients together (a closed loop)",
        between(0.001, 1e8));
    add("--in-flight", "N", config_.in_flight, "closed loop: open events of each sender (1)",
        between(1, 1e4));
    add("--bytes", "N", config_.payload_bytes, "of an event's argument (64)",
        between(bench::stamp::size_bytes, 1e7));
    add("--room-size", "N", config_.room_size, "(10)", between(1, 1e7));
    add("--event", "NAME", config_.event, "instead of the scenario's");
    add_flag("--ack", config_.asks_ack, "echo: emits `ping`, and expects its argument in the ack");
    add("--method", "NAME", config_.method, "http (GET, or POST with a body)");
    add("--body", "TEXT", config_.body, "http: the text, or @FILE");
    add_time("--ramp-up", config_.ramp_up, 0, "in which the clients start (as fast as they can)");
    add_time("--warm-up", config_.warm_up, 0,
             "of load that is not measured (1; idle: 0; scripts: 3)");
    add_time("--duration", config_.measured, 0.1,
             "of measured load (10; each step of capacity: 5)");
    add_time("--timeout", config_.timeout, 0.1, "to connect, and for an answer (10)");
    add("--raise", "WHAT", raised_, "capacity: clients or rate (clients; churn and http: rate)",
        CLI::IsMember({"clients", "rate"}, CLI::ignore_case).description(""));
    add("--up-to", "N", up_to_, "capacity: the highest step", between(1, 1e8));
  }

  void add_clients() {
    group_ = "Clients";
    add("--transport", "NAME", transport_, "websocket, polling or upgrade: both in turn (upgrade)",
        CLI::IsMember({"upgrade", "websocket", "polling"}, CLI::ignore_case).description(""));
    add("--path", "PATH", config_.engine_path, "of Engine.IO (/socket.io/)");
    add("--auth", "JSON", auth_, "the object for the handshake; ${client} is a client's number");
    add("--header", "TEXT", config_.headers, "as 'Name: value'; may be given again");
    add_flag("--round-robin", is_round_robin_, "the connections of a client go to different URLs");
    add("--threads", "N", config_.threads, "(1)", between(1, 256));
    add("--source", "IP", config_.sources, "an address of this machine; may be given again");
    add("--ca-file", "FILE", config_.ca_file, "the authorities to trust (the system's)");
    add("--tls-groups", "LIST", config_.tls_groups,
        "key exchanges to offer, as X25519:P-256 (the system's)");
    add_flag("--insecure", is_insecure_, "accepts any certificate");
  }

  void add_results() {
    group_ = "Results";
    add("--pid", "PID", config_.pids, "a server's process; may be given again", between(1, 1e9));
    add("--metrics", "URL", metrics_, "or its Prometheus metrics; may be given again");
    add("--max-p99", "MS", config_.bounds.p99_ms, "(none; capacity, except of idle: 100)",
        between(0.001, 1e7));
    add("--max-loss", "PERCENT", config_.bounds.loss_percent, "(0)", between(0, 100));
    add("--max-errors", "N", config_.bounds.errors, "with doubled and reordered events (0)",
        between(0, 1e15));
    add("--min-rate", "N", config_.bounds.per_second, "received a second (none)", between(0, 1e12));
    add_flag("--json", options_.prints_json, "prints the result as JSON");
    add("--report", "FILE", options_.report_file, "writes an HTML page with plots");
    add_flag("--quiet", options_.is_quiet, "shows no progress");
  }

  [[nodiscard]] bool has_flag(const char* flag) const { return app_.count(flag) != 0; }

  void read_words() {
    std::span<const std::string> rest = words_;
    if (!rest.empty() && rest[0] == "capacity") {
      options_.capacity.emplace();
      rest = rest.subspan(1);
    }
    const bool is_left_out = options_.capacity && !rest.empty() && rest[0].contains(':');
    if (rest.size() < (is_left_out ? 1 : 2)) {
      throw std::invalid_argument(
          "give a scenario and a URL, as: gossamer bench echo http://127.0.0.1:3000");
    }
    if (!is_left_out) read_scenario(rest[0]);
    for (const auto& text : rest.subspan(is_left_out ? 0 : 1))
      config_.urls.push_back(bench::read_url(text));
    for (const auto& text : metrics_) config_.metrics.push_back(bench::read_url(text));
  }

  void read_scenario(const std::string& name) {
    config_.name = name;
    std::vector<std::string_view> known_names;
    for (const auto& [known_name, kind] : built_in_scenarios) {
      if (name == known_name) {
        config_.kind = kind;
        return;
      }
      known_names.push_back(known_name);
    }
    config_.kind = scenario_kind::script;
    if (name.find_first_of("./") == std::string::npos) {
      throw std::invalid_argument(fmt::format("{}: a scenario is {} or a script's file", name,
                                              fmt::join(known_names, ", ")));
    }
    config_.steps = std::make_shared<bench::script>(bench::read_script(content_of(name), name));
  }

  /// Throws for an option that has no effect in this scenario. Its user would otherwise misread the
  /// result.
  void refuse_unused() const {
    using enum scenario_kind;
    const auto allow_if = [this](bool applies, std::initializer_list<const char*> flags,
                                 std::string_view purpose) {
      for (const char* flag : flags) {
        if (!applies && has_flag(flag))
          throw std::invalid_argument(fmt::format("{} is for {}", flag, purpose));
      }
    };
    const scenario_kind kind = config_.kind;
    allow_if(kind == echo || kind == broadcast || kind == rooms,
             {"--in-flight", "--bytes", "--event"}, "echo, broadcast and rooms");
    allow_if(!has_flag("--rate") && !options_.capacity, {"--in-flight"},
             "a closed loop, without --rate or capacity");
    allow_if(kind != idle && kind != script, {"--rate"}, "scenarios other than idle and scripts");
    allow_if(kind == rooms, {"--room-size"}, "rooms");
    allow_if(kind == echo, {"--ack"}, "echo");
    allow_if(kind == http, {"--method", "--body"}, "http");
    allow_if(kind != http, {"--transport", "--path", "--auth", "--round-robin"},
             "Socket.IO, not http");
    allow_if(kind != script || !config_.steps->auth, {"--auth"},
             "scripts without an auth of their own");
    allow_if(options_.capacity.has_value(), {"--raise", "--up-to"}, "capacity");
    allow_if(!options_.capacity && kind != idle, {"--min-rate"}, "a single test, other than idle");
  }

  void read_requests() {
    if (has_flag("--auth")) {
      boost::system::error_code error;
      const auto auth = boost::json::parse(auth_, error);
      if (!auth.is_object())
        throw std::invalid_argument(R"(--auth is a JSON object, as '{"token":"a"}')");
      config_.auth = auth;
      (void)bench::auth_text(config_.auth, 0, 0);
    }
    for (const std::string_view header : config_.headers) {
      const auto colon = header.find(':');
      if (colon == header.npos || !is_token(header.substr(0, colon)) ||
          header.find_first_of("\r\n") != header.npos) {
        throw std::invalid_argument("--header is one line, as 'Name: value'");
      }
    }
    if (!is_token(config_.method)) throw std::invalid_argument("--method is a word, as POST");
    if (!config_.engine_path.starts_with('/') || !is_token(config_.engine_path)) {
      throw std::invalid_argument("--path begins with /, and has no spaces");
    }
    if (!config_.engine_path.ends_with('/')) config_.engine_path += '/';
    if (config_.body.starts_with('@')) config_.body = content_of(config_.body.substr(1));
    if (has_flag("--body") && !has_flag("--method")) config_.method = "POST";
    check_variables();
    name_json_body();
    for (const bench::url& address : config_.urls) {
      if (config_.kind == scenario_kind::http ||
          (address.path + '/' != config_.engine_path && address.path != config_.engine_path))
        continue;
      throw std::invalid_argument(
          fmt::format("{}: the path of a URL is the namespace: leave it out", address.text()));
    }
    config_.transport_mode = transport_ == "websocket" ? bench::transport::websocket
                             : transport_ == "polling" ? bench::transport::polling
                                                       : bench::transport::upgrade;
    config_.is_sticky = !is_round_robin_;
    config_.verifies_tls = !is_insecure_;
  }

  /// Throws if a part of the requests has a wrong `${variable}`, before any client starts.
  void check_variables() const {
    std::vector<std::string> forms = config_.headers;
    forms.insert(forms.end(), {config_.engine_path, config_.body});
    for (const bench::url& address : config_.urls)
      forms.insert(forms.end(), {address.path, address.query});
    for (auto& form : forms) (void)bench::request_text(std::move(form), 0, 0);
  }

  /// Adds a `Content-Type` for a body that is JSON, unless the user has given that header.
  void name_json_body() {
    const auto is_type = [](std::string_view header) {
      return equal_ignoring_case(header.substr(0, 13), "Content-Type:");
    };
    boost::system::error_code error;
    if (boost::json::parse(bench::request_text(config_.body, 0, 0), error).is_structured() &&
        std::ranges::none_of(config_.headers, is_type)) {
      config_.headers.emplace_back("Content-Type: application/json");
    }
  }

  void choose_defaults() {
    const bool has_no_pace =
        config_.kind == scenario_kind::idle || config_.kind == scenario_kind::script;
    if (has_no_pace && !has_flag("--warm-up")) config_.warm_up = seconds(config_.steps ? 3 : 0);
    if (!options_.capacity) return;
    if (!has_flag("--duration")) config_.measured = seconds(5);
    if (!has_flag("--max-p99") && config_.kind != scenario_kind::idle) config_.bounds.p99_ms = 100;
    if (!has_flag("--rate") && !has_no_pace) config_.rate = static_cast<double>(config_.groups());
    if (has_no_pace && raised_ == "rate")
      throw std::invalid_argument("idle and scripts have no rate to raise");
  }

  void read_capacity(bench::capacity_settings& search) const {
    search.raises_rate = raised_ == "rate" || (raised_.empty() && !config_.keeps_clients());
    search.up_to = up_to_.value_or(1e8);
    search.end_reason = "--up-to: the server may carry more";
    if (search.up_to < (search.raises_rate ? config_.rate : static_cast<double>(config_.clients))) {
      throw std::invalid_argument(
          "--up-to is below the first step, which --clients and --rate give");
    }
    const auto limit = static_cast<double>(bench::clients_max(config_));
    if (search.raises_rate || limit >= search.up_to) return;
    search.up_to = limit;
    search.end_reason =
        "the generator's limit of open files, not the server: raise it with `ulimit -n`";
  }

  CLI::App app_{bench_introduction, "gossamer bench"};
  const char* group_ = "";
  bench_options options_;
  bench::settings& config_ = options_.test;
  std::vector<std::string> words_;
  std::vector<std::string> metrics_;
  std::string auth_;
  std::string transport_;
  std::string raised_;
  std::optional<double> up_to_;
  bool is_round_robin_ = false;
  bool is_insecure_ = false;
};

}  // namespace

std::variant<bench_options, int> read_bench_options(int argc, char** argv) {
  return bench_arguments().read(argc, argv);
}

}  // namespace gossamer::cli
