// Chooses which server of this machine gets a command, and sends the command as an HTTP request to
// that server's Unix socket. A native server is a server that no Node application has started.
#include "gateway/program/cli/control_client.hpp"

#include "gateway/control/socket_path.hpp"
#include "gateway/server/environment.hpp"
#include "runtime/base/check.hpp"
#include "runtime/base/plain_text.hpp"

#include <algorithm>
#include <cerrno>
#include <curl/curl.h>
#include <filesystem>
#include <fmt/format.h>
#include <map>
#include <memory>
#include <set>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>
#include <vector>

namespace gossamer::cli {
namespace {

namespace fs = std::filesystem;

constexpr int unanswered_status = 504;

/// Returns true for the socket of a single server, which is a server without a cluster.
bool is_single(const fs::path& socket) {
  return socket.extension() == ".single";
}

/// Returns true if only root can have made the folder, as it does for a service of another user.
bool is_made_by_root(const fs::path& folder) {
  struct stat parent{};
  return ::stat(folder.parent_path().c_str(), &parent) == 0 && parent.st_uid == 0 &&
         (parent.st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

/// Returns true if the user behind the socket may get our request. Another user may have made the
/// socket first, and must not get a secret.
bool is_trusted(uid_t peer, const fs::path& socket) {
  return peer == ::geteuid() || peer == 0 ||
         (::geteuid() == 0 && is_made_by_root(socket.parent_path()));
}

/// What libcurl's callbacks learn during one request.
struct control_call {
  const fs::path& socket;
  int fd = -1;
  std::optional<ucred> peer{};  // It is empty until a connection exists.
  std::string body{};

  static int on_socket(void* context, curl_socket_t new_fd, curlsocktype) {
    static_cast<control_call*>(context)->fd = new_fd;
    return CURL_SOCKOPT_OK;
  }
  static int before_sending(void* context, char*, char*, int, int) {
    auto& self = *static_cast<control_call*>(context);
    socklen_t size = sizeof(ucred);
    const bool is_known =
        ::getsockopt(self.fd, SOL_SOCKET, SO_PEERCRED, &self.peer.emplace(), &size) == 0;
    return is_known && is_trusted(self.peer->uid, self.socket) ? CURL_PREREQFUNC_OK
                                                               : CURL_PREREQFUNC_ABORT;
  }
  static std::size_t on_body(char* data, std::size_t, std::size_t size, void* context) {
    static_cast<control_call*>(context)->body.append(data, size);
    return size;
  }
};

/// Sends one HTTP request. Returns nothing if no node answers.
std::optional<node_answer> ask_at(const fs::path& socket, const node_request& request) {
  const control::socket_path path(socket);
  control_call call{socket};
  const std::unique_ptr<CURL, void (*)(CURL*)> easy(curl_easy_init(), &curl_easy_cleanup);
  const auto set = [&easy](CURLoption option, auto value) {
    GOSSAMER_CHECK(curl_easy_setopt(easy.get(), option, value) == CURLE_OK);
  };
  set(CURLOPT_UNIX_SOCKET_PATH, path.text().c_str());
  set(CURLOPT_URL, "http://node/");
  set(CURLOPT_PROXY, "");
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_TIMEOUT, long{request.timeout_seconds});
  set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
  set(CURLOPT_REQUEST_TARGET, request.target.c_str());
  set(CURLOPT_POSTFIELDS, request.body.data());
  set(CURLOPT_POSTFIELDSIZE, static_cast<long>(request.body.size()));
  set(CURLOPT_SOCKOPTFUNCTION, &control_call::on_socket);
  set(CURLOPT_PREREQFUNCTION, &control_call::before_sending);
  set(CURLOPT_WRITEFUNCTION, &control_call::on_body);
  for (const auto option : {CURLOPT_SOCKOPTDATA, CURLOPT_PREREQDATA, CURLOPT_WRITEDATA})
    set(option, &call);
  const bool is_answered = curl_easy_perform(easy.get()) == CURLE_OK;
  const auto number = [&easy](CURLINFO name) {
    long value = 0;
    curl_easy_getinfo(easy.get(), name, &value);
    return static_cast<int>(value);
  };
  // The socket of a killed server without a cluster is removed, as no later process takes its name.
  if (number(CURLINFO_OS_ERRNO) == ECONNREFUSED && is_single(socket))
    (void)::unlink(socket.c_str());
  if (!call.peer || (!is_answered && request.is_repeatable)) return std::nullopt;
  if (!is_answered) call.body = "the node has not answered, but may still do it\n";
  if (const int status = number(CURLINFO_RESPONSE_CODE); status >= 400 && call.body.empty())
    call.body =
        fmt::format("the node refuses the arguments as malformed or too large ({})\n", status);
  return node_answer{is_answered ? number(CURLINFO_RESPONSE_CODE) : unanswered_status,
                     std::move(call.body), call.peer->pid, socket};
}

/// Finds out what runs at the control sockets. A frozen server costs a second, so each socket is
/// probed only when it matters, and at most once.
class socket_survey {
 public:
  /// Returns true if a process listens at the socket, even a frozen one.
  bool is_listening(const fs::path& socket) { return probe(socket).has_value(); }

  /// Returns the identity of the Node application at a socket, an empty text for a native server,
  /// or nothing if nobody answers.
  std::optional<std::string> application_at(const fs::path& socket) {
    const auto& answer = probe(socket);
    if (!answer || answer->status == unanswered_status) return std::nullopt;
    return answer->status == 200 ? answer->body : "";
  }

  /// Returns true if the process at the socket has the same working folder as this one.
  bool runs_in_current_folder(const fs::path& socket) {
    const auto& answer = probe(socket);
    std::error_code ignored;
    return answer && fs::equivalent(fmt::format("/proc/{}/cwd", answer->pid), ".", ignored);
  }

  /// Returns true if the socket has been probed, and nobody has answered.
  bool was_silent(const fs::path& socket) {
    return answers_.contains(socket) && !application_at(socket);
  }

 private:
  const std::optional<node_answer>& probe(const fs::path& socket) {
    const auto [entry, is_new] = answers_.try_emplace(socket);
    if (is_new)
      entry->second = ask_at(
          socket,
          {.node = "", .target = "/application", .is_repeatable = false, .timeout_seconds = 1});
    return entry->second;
  }

  std::map<fs::path, std::optional<node_answer>> answers_;
};

/// Throws if several servers are running, and at least one of them has no cluster.
void refuse_ambiguity(std::vector<fs::path> sockets, socket_survey& survey) {
  if (sockets.size() < 2 || std::ranges::none_of(sockets, is_single)) return;
  std::erase_if(sockets,
                [&survey](const fs::path& socket) { return !survey.is_listening(socket); });
  if (sockets.size() < 2 || std::ranges::none_of(sockets, is_single)) return;
  std::string names;
  for (const fs::path& socket : sockets) names += " " + socket.stem().string();
  throw std::invalid_argument(
      "several servers run here, so choose one with --node; a single server's name begins with its "
      "pid:" +
      names);
}

/// Removes the sockets of Node applications without a cluster if another server runs, and tells the
/// user.
void skip_single_applications(std::vector<fs::path>& sockets, socket_survey& survey,
                              bool needs_native_server) {
  if (sockets.size() < 2 || std::ranges::none_of(sockets, is_single)) return;
  std::vector<fs::path> singles;
  bool has_other_server = false;
  for (const fs::path& socket : sockets) {
    const auto identity = survey.application_at(socket);
    if (!identity) continue;
    if (is_single(socket) && !identity->empty()) {
      singles.push_back(socket);
    } else if (identity->empty() || !needs_native_server) {
      has_other_server = true;
    }
  }
  if (!has_other_server) return;
  for (const fs::path& socket : singles) {
    fmt::print(stderr, "gossamer: a Node application also runs here; --node {} chooses it\n",
               socket.stem().string());
    std::erase(sockets, socket);
  }
}

/// Keeps only the sockets of the Node applications that run in the current folder. Returns false,
/// and keeps all sockets, if none does.
bool prefer_current_folder(std::vector<fs::path>& sockets, socket_survey& survey) {
  std::set<std::string> identities;
  for (const fs::path& socket : sockets) {
    if (survey.runs_in_current_folder(socket))
      identities.insert(survey.application_at(socket).value_or(""));
  }
  identities.erase("");
  if (identities.empty()) return false;
  // The old workers of an application may run in the folder of an earlier release.
  std::erase_if(sockets, [&](const fs::path& socket) {
    const auto identity = survey.application_at(socket);
    return identity ? !identities.contains(*identity) : !survey.runs_in_current_folder(socket);
  });
  return true;
}

/// Removes the sockets of Node applications, and throws if no other server is left. The event for
/// an application that is down must not reach the clients of another one.
void refuse_other_folders(std::vector<fs::path>& sockets, socket_survey& survey) {
  std::map<std::string, std::string> nodes;  // It has one node of each application.
  std::erase_if(sockets, [&](const fs::path& socket) {
    const auto identity = survey.application_at(socket);
    if (identity && !identity->empty()) nodes.try_emplace(*identity, socket.stem().string());
    return !identity || !identity->empty();
  });
  if (!sockets.empty() || nodes.empty()) return;
  std::string choices;
  for (const auto& [identity, node] : nodes)
    choices += fmt::format("\n  --node {}  {}", node, identity);
  throw std::invalid_argument("no application runs in this folder, so choose one:" + choices);
}

/// Throws if the sockets belong to several applications. An event must not reach the clients of
/// whichever Node application has the first name.
void refuse_several_applications(const std::vector<fs::path>& sockets, socket_survey& survey) {
  if (sockets.size() < 2) return;
  std::set<std::string> identities;
  std::string choices;
  for (const fs::path& socket : sockets) {
    const auto identity = survey.application_at(socket);
    if (!identity) continue;
    if (identity->empty() && identities.empty()) return;  // The first node is no Node application.
    if (identities.insert(*identity).second)
      choices += fmt::format("\n  --node {}  {}", socket.stem().string(), *identity);
  }
  if (identities.size() > 1)
    throw std::invalid_argument("several applications run here, so choose one:" + choices);
}

}  // namespace

std::optional<node_answer> ask(const node_request& request) {
  std::error_code ignored;
  std::vector<fs::path> sockets;
  for (const auto& entry : fs::directory_iterator(request.folder, ignored)) {
    // `node1` also means `node1@10.0.0.1:7946`, see `cluster_name_of`.
    const std::string name = entry.path().stem();
    const bool is_meant =
        request.node.empty() || name == request.node || name.starts_with(request.node + "@");
    const fs::path kind = entry.path().extension();
    if (is_meant && (kind == ".sock" || (request.allows_single && kind == ".single")))
      sockets.push_back(entry.path());
  }
  std::sort(sockets.begin(), sockets.end());
  socket_survey survey;
  const bool looks_at_folder = request.is_for_current_folder && request.node.empty() &&
                               (sockets.size() > 1 || request.needs_current_folder);
  if (looks_at_folder && !prefer_current_folder(sockets, survey) && request.needs_current_folder)
    refuse_other_folders(sockets, survey);
  if (request.preferred.empty())
    skip_single_applications(sockets, survey, request.needs_one_application);
  if (request.needs_one_application || (request.is_for_current_folder && request.preferred.empty()))
    refuse_several_applications(sockets, survey);
  if (request.preferred.empty()) refuse_ambiguity(sockets, survey);
  // A frozen node is asked last. An event keeps the order, as the next node may belong to another
  // application than the frozen one.
  if (request.is_repeatable)
    std::stable_partition(sockets.begin(), sockets.end(),
                          [&survey](const fs::path& socket) { return !survey.was_silent(socket); });
  // A trace that has begun at the preferred socket continues only within that node's cluster.
  if (!request.preferred.empty())
    std::erase_if(sockets, [&request](const fs::path& socket) {
      return socket != request.preferred && (is_single(socket) || is_single(request.preferred));
    });
  std::stable_partition(sockets.begin(), sockets.end(),
                        [&request](const fs::path& socket) { return socket == request.preferred; });
  for (const auto& socket : sockets) {
    if (auto answer = ask_at(socket, request)) return answer;
  }
  return std::nullopt;
}

int print(const node_request& request, const std::optional<node_answer>& answer) {
  if (!answer) {
    fmt::print(stderr,
               "gossamer: no node{} answers in {}\n{}Only this user's nodes on this host answer{}. "
               "--dir names their cluster_control_dir, which a C++ program needs unless it runs "
               "under `gossamer cluster`.\n",
               request.node.empty() ? "" : " " + request.node, request.folder,
               request.node.empty() ? "" : "--node takes a name that `gossamer members` shows. ",
               request.allows_single ? "" : ", if they have cluster_listen");
    return 1;
  }
  const bool is_good = answer->status < 300;
  fmt::print(is_good ? stdout : stderr, "{}{}", is_good ? "" : "gossamer: ", answer->body);
  std::fflush(stdout);
  constexpr int bad_request = 400;
  return is_good ? 0 : answer->status == bad_request ? 2 : 1;
}

std::string control_folder() {
  const auto variable = [](const char* name) {
    return detail::environment_value(name).value_or("");
  };
  const auto configured_dir = variable("GOSSAMER_CLUSTER_CONTROL_DIR");
  if (!stripped(configured_dir).empty()) return std::string(stripped(configured_dir));
  // systemd separates several folders by colons.
  const auto service_dirs = variable("RUNTIME_DIRECTORY");
  if (!service_dirs.empty()) return service_dirs.substr(0, service_dirs.find(':'));
  const auto runtime_dir = variable("XDG_RUNTIME_DIR");
  return fmt::format("{}/gossamer-{}", runtime_dir.empty() ? "/tmp" : runtime_dir, ::getuid());
}

}  // namespace gossamer::cli
