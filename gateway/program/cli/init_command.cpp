// `gossamer init` fills a template of a production configuration with random secrets, checks the
// result, and writes it to a new file that only its owner can read.
#include "gateway/program/cli/init_command.hpp"

#include "gateway/program/cli/arguments.hpp"
#include "gateway/program/config/config.hpp"
#include "gossamer/ascii.hpp"
#include "runtime/base/base64.hpp"
#include "runtime/base/random.hpp"
#include "runtime/base/small_file.hpp"

#include <filesystem>
#include <fmt/format.h>
#include <system_error>

namespace gossamer::cli {
namespace {

constexpr std::string_view production_config =
    R"(# gossamer in front of your backend. This file has secrets: give it to all nodes, and to nobody else.
app = "backend"

# Your backend signs tokens with this secret and this `aud`, and calls the API with this key.
auth_secret = "{auth_secret}"
auth_audience = {audience}
api_key = "{api_key}"
user_sockets_max = 100

# cors_origins = ["https://app.example.org"]  # your pages, if they have another origin
# trusted_proxies = ["10.0.0.0/8"]            # your load balancer

# To let your backend hear of clients and decide about them:
# hooks = ["connect", "join", "event", "disconnect"]
# hook_url = "http://127.0.0.1:8000/hooks"
# hook_secret = "whsec_{hook_secret}"

# A store keeps history while no node runs.
# store = "postgresql://gossamer:PASSWORD@db.example.org/gossamer"  # on one host: "sqlite:PATH"
# history_rules = ["chat:* size=unlimited age=30d"]

# A client that reconnects gets what it has missed.
connection_state_recovery = true

# A node that stops waits for the balancer to notice, and then moves its clients slowly.
drain_delay = "10s"
drain_time = "5s"

# The nodes of several hosts need this port for TCP and UDP.
{off}cluster_listen = "0.0.0.0:7946"
{off}cluster_join = {seeds}
cluster_secret = "{cluster_secret}"
)";

struct wanted_config {
  std::string file = "gossamer.toml";
  std::vector<std::string> seeds;
  std::size_t node_count = 0;
  std::string audience = "gossamer";
  std::string state_dir;
};

std::string new_secret() {
  kernel_random random;
  return fmt::format("{:016x}{:016x}{:016x}{:016x}", random.next(), random.next(), random.next(),
                     random.next());
}

std::string config_text(wanted_config choices) {
  const char* const comment_mark = choices.seeds.empty() ? "# " : "";
  if (choices.seeds.empty()) choices.seeds = {"10.0.0.1", "10.0.0.2", "10.0.0.3"};
  std::string hook_secret;
  append_base64(hook_secret, new_secret());
  const std::string state_line =
      choices.state_dir.empty()
          ? ""
          : fmt::format("cluster_state_dir = {}\n", config::toml_text(&choices.state_dir));
  return fmt::format(fmt::runtime(production_config), fmt::arg("auth_secret", new_secret()),
                     fmt::arg("api_key", new_secret()), fmt::arg("hook_secret", hook_secret),
                     fmt::arg("cluster_secret", new_secret()),
                     fmt::arg("audience", config::toml_text(&choices.audience)),
                     fmt::arg("seeds", config::toml_text(&choices.seeds)),
                     fmt::arg("off", comment_mark)) +
         state_line;
}

void check_config_text(const std::string& text) {
  const auto content = config::read_file(text, "the new file");
  const auto* const values = std::get_if<std::vector<config::given_value>>(&content);
  config::effective_settings settings;
  if (const auto problem =
          values == nullptr ? std::get<config::problem>(content) : settings.apply(*values))
    throw std::invalid_argument(problem->text);
}

std::string shell_word(const std::string& text) {
  std::string word;
  for (const char character : text) {
    if (static_cast<unsigned char>(character) < 0x80 && !is_alphanumeric(character) &&
        !std::string_view("./-_").contains(character))
      word += '\\';
    word += character;
  }
  return word;
}

}  // namespace

std::optional<int> run_init_command(int argc, char** argv) {
  if (argc < 2 || std::string_view(argv[1]) != "init") return std::nullopt;
  CLI::App app("Writes a production configuration with new secrets. It overwrites nothing.",
               "gossamer init");
  wanted_config choices;
  app.add_option("file", choices.file, "the new file (gossamer.toml)");
  app.add_option("--join", choices.seeds,
                 "the hosts of the cluster, with commas between them (one host)")
      ->delimiter(',')
      ->allow_extra_args(false);
  app.add_option("--nodes", choices.node_count, "without --join: the nodes of this host (1)")
      ->check(CLI::Range(1, 10'000));
  app.add_option("--audience", choices.audience, "the aud of your tokens (gossamer)");
  app.add_option("--state-dir", choices.state_dir,
                 "the folder for bans (one in the state folder of the user)");
  ignore_leading_zeros(app);
  try {
    app.parse(argc - 1, argv + 1);
  } catch (const CLI::ParseError& error) {
    return refuse(app, error);
  }
  if (choices.file.empty() || choices.audience.empty())
    throw std::invalid_argument("the file and --audience must not be empty");
  if (!choices.state_dir.empty())
    choices.state_dir = std::filesystem::absolute(choices.state_dir).lexically_normal();
  const std::string text = config_text(choices);
  check_config_text(text);
  const auto file = write_file(choices.file, text, {.is_private = true, .keeps_existing = true});
  // The file may be there although its folder takes no draft.
  if (std::error_code ignored; !file && (file.error() == boost::system::errc::file_exists ||
                                         std::filesystem::exists(choices.file, ignored)))
    throw std::runtime_error(choices.file + " exists already, and stays as it is");
  if (!file) throw std::runtime_error(choices.file + ": " + file.error().message());
  const std::string launcher = choices.seeds.empty() && choices.node_count > 1
                                   ? fmt::format("cluster --nodes {} -- ", choices.node_count)
                                   : "";
  fmt::print("wrote {0}\nstart with: gossamer {1}--config {2}\n", choices.file, launcher,
             shell_word(choices.file));
  return 0;
}

}  // namespace gossamer::cli
