// bin/gossamer of the relocatable archive. It is linked statically, so it starts on any Linux.
//
// It becomes libexec/gossamer, with the same pid, descriptors and arguments. That program runs on
// the system's glibc if that is new enough, so that the system's security updates apply.
// Otherwise it runs on the one in the folder glibc, through its loader.
#include <array>
#include <cerrno>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>
#include <sys/wait.h>
#include <unistd.h>
#include <vector>

namespace {

[[noreturn]] void fail(const char* action, const std::string& path, const char* remedy = "") {
  std::fprintf(stderr, "gossamer: cannot %s %s: %s%s\n", action, path.c_str(), std::strerror(errno),
               remedy);
  std::_Exit(1);
}

std::string archive_folder() {
  std::array<char, PATH_MAX> link{};
  if (::readlink("/proc/self/exe", link.data(), link.size() - 1) < 0)
    fail("read", "/proc/self/exe", ". The program needs /proc");
  const std::string launcher = link.data();
  const std::string bin = launcher.substr(0, launcher.rfind('/'));
  return bin.substr(0, bin.rfind('/'));
}

void require_executable(const std::string& path) {
  if (::access(path.c_str(), X_OK) == 0) return;
  fail("run", path,
       ". Keep the whole folder of gossamer together, with the permissions of its files");
}

/// What `ldd -v` would print. It is empty if the system has no loader for the program.
std::string library_listing(const std::string& program) {
  std::array<int, 2> ends{};
  if (::pipe(ends.data()) != 0) fail("make a pipe for", program);
  const pid_t lister = ::fork();
  if (lister < 0) fail("start", program);
  if (lister == 0) {
    ::close(ends[0]);
    ::dup2(ends[1], STDOUT_FILENO);
    ::dup2(ends[1], STDERR_FILENO);
    ::setenv("LD_TRACE_LOADED_OBJECTS", "1", 1);
    ::setenv("LD_VERBOSE", "1", 1);
    // A loader that ignores these variables runs the program, which must then end at once.
    ::execl(program.c_str(), program.c_str(), "--version", nullptr);
    std::_Exit(1);
  }
  ::close(ends[1]);
  std::string listing;
  std::array<char, PIPE_BUF> part{};
  for (ssize_t size_bytes = 0; (size_bytes = ::read(ends[0], part.data(), part.size())) > 0;)
    listing.append(part.data(), static_cast<std::size_t>(size_bytes));
  ::close(ends[0]);
  ::waitpid(lister, nullptr, 0);
  return listing;
}

/// Alpine's gcompat and libc6-compat put musl at the path of glibc's loader, but only glibc lists
/// versions. A real glibc that was added to Alpine may find libraries that were built for musl.
bool fits_system(const std::string& program) {
  const std::string listing = library_listing(program);
  const auto has = [&listing](const char* text) { return listing.contains(text); };
  return has("(GLIBC_") && !has("=> not found") && !has("libc.musl-");
}

}  // namespace

int main(int argc, char** argv) {
  const std::string folder = archive_folder();
  const std::string program = folder + "/libexec/gossamer";
  require_executable(program);
  if (fits_system(program)) {
    ::execv(program.c_str(), argv);
    fail("run", program);
  }

  const std::string loader = folder + "/glibc/gossamer";
  require_executable(loader);
  // These libraries were built for the system's C library, such as an allocator for a musl Node.
  ::unsetenv("LD_PRELOAD");
  // The option overrides LD_LIBRARY_PATH, and no child inherits it. The loader would split the
  // folder's own path at a colon.
  std::vector<const char*> arguments{argv[0], "--library-path", "$ORIGIN/../glibc",
                                     program.c_str()};
  arguments.insert(arguments.end(), argv + 1, argv + argc + 1);
  ::execv(loader.c_str(), const_cast<char* const*>(arguments.data()));
  fail("run", loader);
}
