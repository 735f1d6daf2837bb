// An application: it has its own limit for bodies, and answers errors with pages.
#include "app.hpp"

namespace http = gossamer::http;

struct announcement {
  std::string text;
};
BOOST_DESCRIBE_STRUCT(announcement, (), (text))

namespace {

void send_page(http::responder& response, const std::string& text) {
  response.type("text/html; charset=utf-8").send("<p>" + http::html_escaped(text) + "</p>");
}

}  // namespace

http::application admin_application(const gossamer::nsp& sockets) {
  http::application admin({.body_bytes_max = 4096});
  admin.use(authenticate, [](http::attached<user> caller) {
    if (!caller->is_admin) throw http::error(403, caller->name + " is no administrator");
  });
  admin.post("/announce",
             [sockets](const http::form<announcement>& form, http::responder& response) {
               sockets.emit("announcement", form->text);
               send_page(response, "Announced: " + form->text);
             });
  admin.on_not_found([](const auto& request, auto& response) {
    send_page(response, "There is no page " + std::string(request.path()));
  });
  admin.on_error(
      [](const http::error& error, http::responder& response, const http::route_next& next) {
        if (error.cause()) return next(error);  // The default handler logs exceptions.
        send_page(response, error.message());
      });
  return admin;
}
