// The examples of docs/api/admin-ui.md.
#include "tests/unit/api/site.hpp"

#include <filesystem>
#include <fstream>
#include <gossamer/admin_ui.hpp>
#include <unistd.h>

namespace gossamer::api {
namespace {

class ApiAdminUi : public site {
 protected:
  static std::string next_named(client& admin, const std::string& name) {
    std::string event;
    EXPECT_TRUE(eventually([&] { return (event = admin.hears()).starts_with("[\"" + name); }));
    return event;
  }

  const std::string password = "correct horse";
  const introduction login{.nsp = "/admin",
                           .auth = R"({"username":"admin","password":"correct horse"})"};
};

TEST_F(ApiAdminUi, AdmitsOnlyWithThePassword) {
  // example: server::serve_admin_ui, admin_ui_options::password
  io.serve_admin_ui({.password = password});
  const auto bound = io.listen_ops({.host = "127.0.0.1", .port = 0});  // the page is at /admin/
  // end
  EXPECT_EQ(client(bound.value().port, login).refused, "");
  EXPECT_THAT(client(bound->port, {.nsp = "/admin"}).refused, HasSubstr("invalid credentials"));
  EXPECT_THAT(client(io, login).refused, HasSubstr("Invalid namespace"));
}

TEST_F(ApiAdminUi, ServesAFolderAtItsOwnAddress) {
  const std::string folder = ::testing::TempDir() + "admin-ui-" + std::to_string(::getpid());
  std::filesystem::create_directory(folder);
  std::ofstream(folder + "/index.html") << "the page";
  // example: admin_ui_options::listen, admin_ui_options::dir
  gossamer::admin_ui_options options{.password = password};
  options.listen = gossamer::listen_options{.host = "127.0.0.1", .port = 0};
  options.dir = folder;  // such as node_modules/@socket.io/admin-ui/ui/dist
  const auto bound = io.serve_admin_ui(options);
  // end
  EXPECT_EQ(test::test_client(bound.value().port).get("/admin/").body, "the page");
  std::filesystem::remove_all(folder);
}

TEST_F(ApiAdminUi, TracesOnlyTheShownFields) {
  // example: admin_ui_options::sockets_max, admin_ui_options::events_max
  // example: admin_ui_options::shown_fields
  io.serve_admin_ui(
      {.password = password, .sockets_max = 200, .events_max = 50, .shown_fields = {"item"}});
  // end
  client admin(io.listen_ops({.host = "127.0.0.1", .port = 0}).value().port, login);
  const client ada(io);
  ASSERT_TRUE(eventually([&] { return admin.hears().contains(ada.id); }));
  ada.emit(R"(["order",{"item":"tea","card":"4111"}])");
  EXPECT_THAT(next_named(admin, "event_received"),
              HasSubstr(R"(["order",{"item":"tea","card":"[hidden]"}])"));
}

TEST_F(ApiAdminUi, LetsTheProgramRunCommands) {
  // example: admin_ui_options::write, admin_ui_options::execute, admin_action
  // example: admin_command::action, admin_command::nsp, admin_command::target, admin_command::room
  gossamer::admin_ui_options options{.password = password, .write = true};
  options.execute = [&](const gossamer::admin_command& command) {
    if (command.action != gossamer::admin_action::join || command.target.empty())
      throw std::runtime_error("admins may only invite");
    io.of(command.nsp).to(command.target).emit("invited", command.room);
  };
  io.serve_admin_ui(options);
  // end
  client ada(io);
  client admin(io.listen_ops({.host = "127.0.0.1", .port = 0}).value().port, login);
  next_named(admin, "server_stats");
  admin.emit(R"(["_disconnect","/",true])");
  admin.emit(R"(["join","/","support",")" + ada.id + "\"]");
  EXPECT_EQ(ada.hears(), R"(["invited","support"])");
}

}  // namespace
}  // namespace gossamer::api
