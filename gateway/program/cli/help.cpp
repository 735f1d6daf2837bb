// Writes the introduction of `gossamer --help` and the man page from the same tables, so that the
// two agree.
#include "gateway/program/cli/help.hpp"

#include "gateway/program/config/config.hpp"
#include "gateway/program/config/option_topics.hpp"

#include <array>
#include <fmt/format.h>
#include <span>

namespace gossamer::cli {
namespace {

struct help_entry {
  std::string_view term;
  std::string_view text;
};

constexpr auto command_entries = std::to_array<help_entry>({
    {"init", "writes a production configuration"},
    {"cluster", "serves with several nodes"},
    {"members", "lists the nodes of the cluster"},
    {"counts", "counts the sockets of each namespace"},
    {"rooms", "lists the largest rooms of a node"},
    {"actors", "lists the singletons, pools and entity types of the cluster"},
    {"explain", "says which nodes get a broadcast, or which node has a session"},
    {"rebalance", "moves clients from full nodes to emptier ones"},
    {"leave", "ends a node, and tells the others"},
    {"ended", "declares that missing hosts have ended, so that the rest goes on"},
    {"keyring", "lists or changes the cluster keys of a node"},
    {"trace", "shows what happens to a user, a room, a socket or a key"},
    {"emit", "sends an event, through a node or Redis"},
    {"key", "names the node of an entity, or the Node.js worker that holds a key"},
    {"token", "makes a token for trials, or says why one is refused"},
    {"bench", "puts load on any Socket.IO server"},
    {"doctor", "looks at the limits of the machine, or at a configuration"},
    {"compat-check", "looks at a Node.js project"},
});

constexpr auto general_flag_entries = std::to_array<help_entry>({
    {"-h, --help", "print the commands and options, then exit"},
    {"--config FILE", config_flag_help},
    {"--print-config", print_config_flag_help},
    {"--print-man-page", print_man_page_flag_help},
    {"--version", version_flag_help},
});

constexpr auto variable_entries = std::to_array<help_entry>({
    {"GOSSAMER_CONFIG", "The configuration file, unless --config names one."},
    {"GOSSAMER_*",
     "Each option has a variable, which is named with the option above. Commas separate the items "
     "of a list. A name that is close to that of an option is an error; other unknown names cause "
     "a warning."},
    {"RUNTIME_DIRECTORY, XDG_RUNTIME_DIR", "The folder of the control sockets; see FILES."},
    {"STATE_DIRECTORY, XDG_STATE_HOME",
     "Where a node saves the list of voting hosts, and backend mode its revocations; see FILES."},
    {"LISTEN_FDS, LISTEN_PID",
     "A listening socket from systemd, which takes the place of --host and --port."},
    {"NOTIFY_SOCKET, WATCHDOG_USEC, WATCHDOG_PID",
     "Where the server tells systemd that it is ready and alive, and how often."},
});

constexpr auto file_entries = std::to_array<help_entry>({
    {"The file of --config",
     "Options in TOML, such as ping_interval = 1000. No such file is read unless it is named. The "
     "output of --print-config has this format."},
    {"$XDG_RUNTIME_DIR/gossamer-UID/*.sock",
     "The control sockets, through which commands reach the nodes of this machine. /tmp is used "
     "if XDG_RUNTIME_DIR is not set. --cluster-control-dir, or else RUNTIME_DIRECTORY, replaces "
     "the whole folder."},
    {"$XDG_STATE_HOME/gossamer/backends",
     "Has a folder with the revocations of each application in backend mode. ~/.local/state is "
     "used "
     "if XDG_STATE_HOME is not set. --cluster-state-dir, or else STATE_DIRECTORY, names an "
     "application's folder instead."},
    {"$XDG_STATE_HOME/gossamer/voters",
     "Has a folder with the list of voting hosts for each node that has no other state folder."},
    {"/dev/shm/gossamer-UID/secret",
     "The secret that a user's nodes on loopback share if they are given none."},
    {"/etc/gossamer/PORT.env", "The environment of the systemd unit gossamer@PORT.service."},
    {"PREFIX/share/gossamer/web",
     "The page of the chat, for --web-dir. PREFIX is /usr in the Debian package."},
    {"PREFIX/share/gossamer/client", "The browser client, for --client-dir, if it was installed."},
    {"PREFIX/share/gossamer/90-gossamer.conf",
     "Kernel settings for many connections, to copy to /etc/sysctl.d."},
});

constexpr auto exit_code_entries = std::to_array<help_entry>({
    {"0", "The server has stopped after SIGTERM or SIGINT, or the command has succeeded."},
    {"1", "The server cannot start, or the command has failed or has found a problem."},
    {"2", "The arguments or the configuration are wrong."},
    {"3", "The stop has lost last copies that no other member took."},
    {"70", "The node has ended itself, as --cluster-exit-when-unwell allows."},
    {"130", "gossamer bench was interrupted."},
});

constexpr std::string_view man_page_head = R"(.nh
.ad l
.SH NAME
gossamer \- a Socket.IO server and cluster
.SH SYNOPSIS
.B gossamer
.RI [ OPTIONS ]
.br
.B gossamer
.I COMMAND
.RI [ ARGUMENTS ]
)";

constexpr std::string_view man_description =
    "Without a command, gossamer serves Socket.IO clients until it gets SIGTERM or SIGINT. It runs "
    "a demo chat, or with --app backend a gateway that connects clients to your HTTP backend.";
constexpr std::string_view man_commands_note =
    "Each command lists its own options with --help. The commands from members to keyring talk to "
    "a running node of this machine.";
constexpr std::string_view man_options_note =
    "Each option can be given as a flag (--ping-interval 1000), as an environment variable "
    "(GOSSAMER_PING_INTERVAL=1000), or in the file of --config (ping_interval = 1000). A flag wins "
    "over the environment, and the environment over the file. A flag without a value means true, "
    "and --serve-client=false turns such an option off. A list is written as a,b or by repeating "
    "the flag.";

std::string man_section(std::string_view title, std::string_view note = {}) {
  return fmt::format(".SH {}\n{}{}", title, roff_escaped(note), note.empty() ? "" : "\n");
}

std::string man_entries(std::span<const help_entry> entries) {
  std::string output;
  for (const auto& entry : entries) {
    output +=
        fmt::format(".TP\n\\fB{}\\fR\n{}\n", roff_escaped(entry.term), roff_escaped(entry.text));
  }
  return output;
}

std::string man_option(const option& entry) {
  auto flags = config::flag_of(entry.name);
  if (const auto alias = config::alias_of(entry.name); !alias.empty()) {
    flags += ", " + config::flag_of(alias);
  }
  const char* const value = std::holds_alternative<bool*>(entry.value) ? ""
                            : number_in(entry.value)                   ? " \\fINUMBER\\fR"
                                                                       : " \\fITEXT\\fR";
  const auto facts =
      fmt::format("Allowed: {}. Default: {}.", allowed_text(entry), config::toml_text(entry.value));
  return fmt::format(".TP\n\\fB{}\\fR{}\n{}\n.br\n{}\n.br\nVariable: {}\n", roff_escaped(flags),
                     value, roff_escaped(entry.help), roff_escaped(facts), variable_of(entry.name));
}

}  // namespace

std::string help_introduction() {
  std::string output =
      "A Socket.IO server with a chat. Each option can also be given by the environment\n"
      "(--ping-interval as GOSSAMER_PING_INTERVAL) or in the file of --config (as ping_interval);\n"
      "a flag wins over the environment, and that over the file.\n\n"
      "Commands, each with a --help of its own:\n";
  for (const auto& entry : command_entries) {
    output += fmt::format("  gossamer {:15} {}\n", entry.term, entry.text);
  }
  return output +
         "\nThe npm package adds the commands `run` and `reload`, for a Node.js application.\n";
}

std::string command_hint(std::string_view argument) {
  for (const std::string_view suffix : {".js", ".cjs", ".mjs", ".ts", ".cts", ".mts"}) {
    if (argument.ends_with(suffix))
      return fmt::format("Did you mean `npx --no -- gossamer run {}`?\n", argument);
  }
  if (argument == "run" || argument == "reload")
    return fmt::format("That command is part of the npm package: npx --no -- gossamer {}\n",
                       argument);
  std::vector<std::string_view> commands{"run", "reload"};
  for (const auto& entry : command_entries) commands.push_back(entry.term);
  const auto suggestions = config::near_names(argument, commands);
  return suggestions.empty() ? "" : fmt::format("Did you mean {}?\n", suggestions.front());
}

std::string man_page(std::string_view version) {
  std::string output = fmt::format(".TH GOSSAMER 1 \"\" \"gossamer {}\" \"User Commands\"\n{}",
                                   roff_escaped(version), man_page_head);
  output += man_section("DESCRIPTION", man_description);
  output += man_section("COMMANDS", man_commands_note) + man_entries(command_entries);
  output += man_section("OPTIONS", man_options_note) + man_entries(general_flag_entries);
  for (const auto& topic : config::options_by_topic()) {
    output += fmt::format(".SS \"{}\"\n", roff_escaped(topic.title));
    for (const auto* const entry : topic.options) output += man_option(*entry);
  }
  output += man_section("ENVIRONMENT") + man_entries(variable_entries);
  output += man_section("FILES") + man_entries(file_entries);
  output += man_section("EXIT STATUS") + man_entries(exit_code_entries);
  return output +
         man_section("SEE ALSO", "The full manual is in the folder docs of gossamer's source.");
}

std::string roff_escaped(std::string_view text) {
  std::string output;
  for (const char character : text) {
    switch (character) {
      case '\\': output += "\\e"; break;
      case '-': output += "\\-"; break;
      case '"': output += "\\(dq"; break;
      case '\'': output += "\\(aq"; break;
      case '`': output += "\\(ga"; break;
      case '^': output += "\\(ha"; break;
      case '~': output += "\\(ti"; break;
      case '\n': output += ' '; break;
      // roff would read a line that begins with a dot as a command.
      case '.': output += output.empty() ? "\\&." : "."; break;
      default: output += character;
    }
  }
  return output;
}

}  // namespace gossamer::cli
