// A program that links gossamer::tokens.
#include <gossamer/server.hpp>
#include <gossamer/tokens.hpp>
#include <string>

int main() {
  gossamer::server io;
  io.use(gossamer::token_checker({.secrets = {std::string(32, 's')}}).for_sockets());
  return io.stop().clean ? 0 : 1;
}
