#include "tests/unit/server/any_thread_calls.hpp"

#include <caf/group.hpp>

#include <chrono>
#include <gossamer/actors.hpp>
#include <gossamer/cluster.hpp>
#include <gossamer/http.hpp>
#include <initializer_list>
#include <prometheus/registry.h>
#include <string>

namespace gossamer::test {
namespace {

using namespace std::chrono_literals;

// For calls that add something permanent or disconnect clients.
template <class Call>
std::function<void(view&)> rarely(Call make) {
  return [make](view& v) {
    if (v.stage.number++ % 512 == 0) make(v);
  };
}

void ignore(const result<args>&) {}
void ignore_all(const broadcast_answers&) {}
void nothing(const socket&) {}

std::vector<call> calls_of_main_namespace() {
  return {
      {"server::of", [](view& v) { (void)v.io->of("/any").socket_count(); }},
      {"server::of_pattern", rarely([](view& v) { (void)v.io->of_pattern("/never-[0-9]"); })},
      {"server::of_matching", rarely([](view& v) {
         (void)v.io->of_matching([](std::string_view, const handshake&,
                                    const std::function<void(bool)>& answer) { answer(false); });
       })},
      {"server::on_new_namespace",
       rarely([](view& v) { v.io->on_new_namespace([](const nsp&) {}); })},
      {"server::sockets", [](view& v) { (void)v.io->sockets().emit("x"); }},
      {"server::room", [](view& v) { (void)v.io->room("/", "hall").emit("x"); }},
      {"server::use", rarely([](view& v) { v.io->use([](handshake) { return admit(); }); })},
      {"server::on",
       [](view& v) {
         v.io->on("other", nothing);
         v.io->sockets().off("other");
       }},
      {"server::on_connection", rarely([](view& v) { v.io->on_connection(nothing); })},
      {"server::on_disconnecting",
       rarely([](view& v) { v.io->on_disconnecting([](const socket&, disconnect_reason) {}); })},
      {"server::on_disconnect",
       rarely([](view& v) { v.io->on_disconnect([](const socket&, disconnect_reason) {}); })},
      {"server::add_metrics",
       rarely([](view& v) { v.io->add_metrics(std::make_shared<prometheus::Registry>()); })},
      {"server::emit", [](view& v) { (void)v.io->emit("x", 1); }},
      {"server::send", [](view& v) { (void)v.io->send(1); }},
      {"server::write", [](view& v) { (void)v.io->write(1); }},
      {"server::emit_with_ack", [](view& v) { (void)v.io->emit_with_ack("x"); }},
      {"server::to", [](view& v) { (void)v.io->to("hall").emit("x"); }},
      {"server::in", [](view& v) { (void)v.io->in("hall").emit("x"); }},
      {"server::except", [](view& v) { (void)v.io->except("hall").emit("x"); }},
      {"server::volatile_", [](view& v) { (void)v.io->volatile_().emit("x"); }},
      {"server::local", [](view& v) { (void)v.io->local().emit("x"); }},
      {"server::compress", [](view& v) { (void)v.io->compress(false).emit("x"); }},
      {"server::timeout", [](view& v) { (void)v.io->timeout(1ms).emit("x", ignore_all); }},
      {"server::count_sockets", [](view& v) { (void)v.io->count_sockets(); }},
      {"server::fetch_sockets", [](view& v) { (void)v.io->fetch_sockets(); }},
      {"server::sockets_join", [](view& v) { (void)v.io->sockets_join("hall"); }},
      {"server::sockets_leave", [](view& v) { (void)v.io->sockets_leave("hall"); }},
      {"server::disconnect_sockets", rarely([](view& v) { (void)v.io->disconnect_sockets(); })},
      {"server::close_connections", rarely([](view& v) { (void)v.io->close_connections(); })},
      {"nsp::on_server_event",
       [](view& v) { v.io->sockets().on_server_event("x", [](const args&) {}); }},
      {"server::server_side_emit", [](view& v) { (void)v.io->server_side_emit("x"); }},
      {"server::server_side_emit_with_ack",
       [](view& v) { (void)v.io->server_side_emit_with_ack("x"); }},
  };
}

std::vector<call> calls_of_server_alone() {
  return {
      {"server::after", [](view& v) { v.io->after(1ms, [] {}).cancel(); }},
      {"server::every", [](view& v) { v.io->every(10ms, [] {}).cancel(); }},
      {"server::sleep",
       [](view& v) {
         detail::start(
             v.io->sleep(1ms), [] {}, [](const std::exception_ptr&) {});
       }},
      {"server::blocking",
       [](view& v) {
         detail::start(
             v.io->blocking([] {}), [] {}, [](const std::exception_ptr&) {});
       }},
      {"pending_call::cancel",
       [](view& v) {
         const auto waiting = v.io->after(0ms, [] {});
         waiting.cancel();
         waiting.cancel();
       }},
      {"server::http",
       rarely([](view& v) { v.io->http().get("/any", [](const auto&, auto& r) { r.end(); }); })},
      {"server::use_engine", rarely([](view& v) {
         v.io->use_engine([](const http::request&, http::header_fields&) {
           return std::optional<http::response>();
         });
       })},
      {"server::serve_directory",
       rarely([](view& v) { (void)v.io->serve_directory("/files", "/nowhere"); })},
      {"server::counts", [](view& v) { (void)v.io->counts(); }},
      {"server::wait_for_space", [](view& v) { (void)v.io->wait_for_space({}); }},
      {"server::ops_address", [](view& v) { (void)v.io->ops_address(); }},
      {"server::assign_url", [](view& v) { (void)v.io->assign_url(); }},
      {"server::has_store", [](view& v) { (void)v.io->has_store(); }},
      {"server::is_traced", [](view& v) { (void)v.io->is_traced(); }},
      {"server::trace", [](view& v) { v.io->trace({"note"}); }},
      {"server::cluster", [](view& v) { (void)v.io->cluster(); }},
  };
}

std::vector<call> calls_of_cluster() {
  return {
      {"cluster_handle::members", [](view& v) { (void)v.io->cluster().members(); }},
      {"cluster_handle::status", [](view& v) { (void)v.io->cluster().status(); }},
      {"cluster_handle::self", [](view& v) { (void)v.io->cluster().self(); }},
      {"cluster_handle::on_gap",
       rarely([](view& v) { v.io->cluster().on_gap([](const gap&) {}); })},
      {"cluster_handle::on_member",
       rarely([](view& v) { v.io->cluster().on_member([](const member&) {}); })},
      {"cluster_handle::register_actor",
       [](view& v) {
         if (const auto who = caf::actor_cast<caf::actor>(v.stage.actor)) {
           v.io->cluster().register_actor("any", who);
         }
       }},
      {"cluster_handle::unregister_actor",
       [](view& v) { v.io->cluster().unregister_actor("any"); }},
      {"cluster_handle::find", [](view& v) { (void)v.io->cluster().find("any"); }},
      {"cluster_handle::find_all", [](view& v) { (void)v.io->cluster().find_all("any"); }},
      {"cluster_handle::singleton", [](view& v) { (void)v.io->cluster().singleton("one"); }},
      {"cluster_handle::any_of", [](view& v) { (void)v.io->cluster().any_of("any"); }},
      {"cluster_handle::on_actors_change",
       rarely([](view& v) { v.io->cluster().on_actors_change("any", [](const auto&) {}); })},
      {"cluster_handle::owner_of", [](view& v) { (void)v.io->cluster().owner_of("any"); }},
      {"cluster_handle::on_owner_change",
       rarely([](view& v) { v.io->cluster().on_owner_change("any", [](const key_owner&) {}); })},
  };
}

std::vector<call> registrations_of_namespace() {
  return {
      {"nsp::name", [](view& v) { (void)v.all.name(); }},
      {"nsp::use", rarely([](view& v) { v.all.use([](handshake) { return admit(); }); })},
      {"nsp::on", [](view& v) { (void)v.all.on("other", nothing); }},
      {"nsp::post", [](view& v) { (void)v.all.post([] {}); }},
      {"nsp::off", [](view& v) { (void)v.all.off("other"); }},
      {"nsp::on_any", rarely([](view& v) {
         (void)v.all.on_any([](const socket&, std::string_view, const args&) {});
       })},
      {"nsp::on_connection", rarely([](view& v) { (void)v.all.on_connection(nothing); })},
      {"nsp::on_disconnecting", rarely([](view& v) {
         (void)v.all.on_disconnecting([](const socket&, disconnect_reason) {});
       })},
      {"nsp::on_disconnect",
       rarely([](view& v) { (void)v.all.on_disconnect([](const socket&, disconnect_reason) {}); })},
      {"nsp::on_create_room",
       rarely([](view& v) { (void)v.all.on_create_room([](std::string_view) {}); })},
      {"nsp::on_delete_room",
       rarely([](view& v) { (void)v.all.on_delete_room([](std::string_view) {}); })},
      {"nsp::on_join_room", rarely([](view& v) {
         (void)v.all.on_join_room([](std::string_view, std::string_view) {});
       })},
      {"nsp::on_leave_room", rarely([](view& v) {
         (void)v.all.on_leave_room([](std::string_view, std::string_view) {});
       })},
      {"nsp::on_removal",
       rarely([](view& v) { (void)v.all.on_removal([](const auto&, const auto&) {}); })},
      {"nsp::map_errors",
       [](view& v) { (void)v.all.map_errors([](const failure&) { return std::string("null"); }); }},
      {"nsp::map_no_errors", [](view& v) { (void)v.all.map_no_errors(); }},
  };
}

std::vector<call> calls_of_namespace() {
  return {
      {"nsp::all", [](view& v) { (void)v.all.all().emit("x"); }},
      {"nsp::emit", [](view& v) { (void)v.all.emit("x"); }},
      {"nsp::send", [](view& v) { (void)v.all.send("x"); }},
      {"nsp::write", [](view& v) { (void)v.all.write("x"); }},
      {"nsp::emit_with_ack", [](view& v) { (void)v.all.emit_with_ack("x"); }},
      {"nsp::to", [](view& v) { (void)v.all.to("hall").emit("x"); }},
      {"nsp::in", [](view& v) { (void)v.all.in("hall").emit("x"); }},
      {"nsp::except", [](view& v) { (void)v.all.except("hall").emit("x"); }},
      {"nsp::volatile_", [](view& v) { (void)v.all.volatile_().emit("x"); }},
      {"nsp::local", [](view& v) { (void)v.all.local().emit("x"); }},
      {"nsp::compress", [](view& v) { (void)v.all.compress(true).emit("x"); }},
      {"nsp::timeout", [](view& v) { (void)v.all.timeout(1ms).emit("x", ignore_all); }},
      {"nsp::count_sockets", [](view& v) { (void)v.all.count_sockets(); }},
      {"nsp::fetch_sockets", [](view& v) { (void)v.all.fetch_sockets(); }},
      {"nsp::sockets_join", [](view& v) { (void)v.all.sockets_join("hall"); }},
      {"nsp::sockets_leave", [](view& v) { (void)v.all.sockets_leave("hall"); }},
      {"nsp::disconnect_sockets", rarely([](view& v) { (void)v.all.disconnect_sockets(); })},
      {"nsp::close_connections", rarely([](view& v) { (void)v.all.close_connections(); })},
      {"nsp::server_side_emit", [](view& v) { (void)v.all.server_side_emit("x"); }},
      {"nsp::server_side_emit_with_ack",
       [](view& v) { (void)v.all.server_side_emit_with_ack("x"); }},
      {"nsp::socket_count", [](view& v) { (void)v.all.socket_count(); }},
      {"nsp::cluster_socket_count", [](view& v) { (void)v.all.cluster_socket_count(); }},
      {"nsp::fetch_rooms", [](view& v) { (void)v.all.fetch_rooms(); }},
      {"nsp::room_count", [](view& v) { (void)v.all.room_count(); }},
      {"nsp::room_size", [](view& v) { (void)v.all.room_size("hall"); }},
      {"room_handle::nsp", [](view& v) { (void)v.room.nsp(); }},
      {"room_handle::name", [](view& v) { (void)v.room.name(); }},
      {"room_handle::size", [](view& v) { (void)v.room.size(); }},
      {"room_handle::count", [](view& v) { (void)v.room.count(); }},
      {"room_handle::watch", [](view& v) { (void)v.room.watch(); }},
      {"room_watch::size",
       [](view& v) {
         if (const auto watch = v.room.watch()) (void)watch->size();
       }},
      {"room_handle::emit", [](view& v) { (void)v.room.emit("x"); }},
      {"room_handle::operator caf::group",
       [](view& v) {
         const caf::group held = v.room;
         (void)held;
       }},
  };
}

std::vector<call> calls_of_operators() {
  return {
      {"broadcast_operator::to", [](view& v) { (void)v.all.to("a").to("b").emit("x"); }},
      {"broadcast_operator::in", [](view& v) { (void)v.all.to("a").in("b").emit("x"); }},
      {"broadcast_operator::except", [](view& v) { (void)v.all.to("a").except("b").emit("x"); }},
      {"broadcast_operator::volatile_", [](view& v) { (void)v.all.all().volatile_().emit("x"); }},
      {"broadcast_operator::local", [](view& v) { (void)v.all.all().local().emit("x"); }},
      {"broadcast_operator::compress",
       [](view& v) { (void)v.all.all().compress(false).emit("x"); }},
      {"broadcast_operator::timeout",
       [](view& v) { (void)v.all.all().timeout(1ms).emit("x", ignore_all); }},
      {"broadcast_operator::emit", [](view& v) { (void)v.all.all().emit("x"); }},
      {"broadcast_operator::ask", [](view& v) { (void)v.all.all().ask<int>("x"); }},
      {"broadcast_operator::emit_with_ack", [](view& v) { (void)v.all.all().emit_with_ack("x"); }},
      {"broadcast_operator::sockets_join",
       [](view& v) { (void)v.all.to("hall").sockets_join("b"); }},
      {"broadcast_operator::sockets_leave",
       [](view& v) { (void)v.all.to("hall").sockets_leave("b"); }},
      {"broadcast_operator::disconnect_sockets",
       [](view& v) { (void)v.all.to("nobody").disconnect_sockets(true); }},
      {"broadcast_operator::close_connections",
       [](view& v) { (void)v.all.to("nobody").close_connections(); }},
      {"broadcast_operator::count_sockets",
       [](view& v) { (void)v.all.to("hall").count_sockets(); }},
      {"broadcast_operator::count_remote_sockets",
       [](view& v) { (void)v.all.to("hall").count_remote_sockets(); }},
      {"broadcast_operator::when_applied", [](view& v) { (void)v.all.to("hall").when_applied(); }},
      {"broadcast_operator::when_published",
       [](view& v) { (void)v.all.to("hall").when_published(); }},
      {"broadcast_operator::fetch_sockets",
       [](view& v) {
         auto& stage = v.stage;
         v.all.to("hall").fetch_sockets([&stage](std::vector<remote_socket> found) {
           for (auto& one : found) stage.remotes.add(std::move(one));
         });
       }},
      {"socket_operator::volatile_",
       [](view& v) { (void)v.who.compress(true).volatile_().emit("x"); }},
      {"socket_operator::compress",
       [](view& v) { (void)v.who.volatile_().compress(false).emit("x"); }},
      {"socket_operator::timeout",
       [](view& v) { (void)v.who.volatile_().timeout(1ms).emit("x", ignore); }},
      {"socket_operator::broadcast",
       [](view& v) { (void)v.who.volatile_().broadcast().emit("x"); }},
      {"socket_operator::to", [](view& v) { (void)v.who.volatile_().to("hall").emit("x"); }},
      {"socket_operator::in", [](view& v) { (void)v.who.volatile_().in("hall").emit("x"); }},
      {"socket_operator::except",
       [](view& v) { (void)v.who.volatile_().except("hall").emit("x"); }},
      {"socket_operator::local", [](view& v) { (void)v.who.volatile_().local().emit("x"); }},
      {"socket_operator::emit", [](view& v) { (void)v.who.volatile_().emit("x"); }},
      {"socket_operator::send", [](view& v) { (void)v.who.volatile_().send("x"); }},
      {"socket_operator::write", [](view& v) { (void)v.who.volatile_().write("x"); }},
      {"socket_operator::emit_with_ack",
       [](view& v) { (void)v.who.timeout(1ms).emit_with_ack("x"); }},
      {"socket_operator::ask", [](view& v) { (void)v.who.timeout(1ms).ask<int>("x"); }},
  };
}

std::vector<call> calls_of_sockets() {
  return {
      {"socket::id", [](view& v) { (void)v.who.id(); }},
      {"socket::nsp", [](view& v) { (void)v.who.nsp(); }},
      {"socket::emit", [](view& v) { (void)v.who.emit("x", ignore); }},
      {"socket::send", [](view& v) { (void)v.who.send("x"); }},
      {"socket::write", [](view& v) { (void)v.who.write("x"); }},
      {"socket::emit_with_ack", [](view& v) { (void)v.who.emit_with_ack("x"); }},
      {"socket::ask", [](view& v) { (void)v.who.ask<int>("x"); }},
      {"socket::volatile_", [](view& v) { (void)v.who.volatile_().emit("x"); }},
      {"socket::compress", [](view& v) { (void)v.who.compress(true).emit("x"); }},
      {"socket::timeout", [](view& v) { (void)v.who.timeout(1ms).emit("x", ignore); }},
      {"socket::broadcast", [](view& v) { (void)v.who.broadcast().emit("x"); }},
      {"socket::to", [](view& v) { (void)v.who.to("hall").emit("x"); }},
      {"socket::in", [](view& v) { (void)v.who.in("hall").emit("x"); }},
      {"socket::except", [](view& v) { (void)v.who.except("hall").emit("x"); }},
      {"socket::local", [](view& v) { (void)v.who.local().emit("x"); }},
      {"socket::post", [](view& v) { (void)v.who.post([] {}); }},
      {"socket::join", [](view& v) { (void)v.who.join("hall"); }},
      {"socket::join_synced", [](view& v) { (void)v.who.join_synced("hall"); }},
      {"socket::leave", [](view& v) { (void)v.who.leave("hall"); }},
      {"socket::disconnect", rarely([](view& v) { (void)v.who.disconnect(); })},
      {"socket::close_connection", rarely([](view& v) { (void)v.who.close_connection(); })},
      {"ack::wanted",
       [](view& v) {
         if (const auto reply = v.stage.acks.take()) (void)reply->wanted();  // the ack is dropped
       }},
      {"ack::operator bool",
       [](view& v) {
         if (const auto reply = v.stage.acks.take()) (void)static_cast<bool>(*reply);
       }},
      {"ack::operator()",
       [](view& v) {
         if (const auto reply = v.stage.acks.take()) (void)(*reply)("yes");
       }},
      {"ack::fail",
       [](view& v) {
         if (const auto reply = v.stage.acks.take()) reply->fail(failure{"no", "no"});
       }},
      {"next::operator()",
       [](view& v) {
         if (const auto proceed = v.stage.nexts.take()) (*proceed)();
       }},
  };
}

template <class Use>
std::function<void(view&)> with_remote(Use use) {
  return [use](view& v) {
    if (auto one = v.stage.remotes.take()) use(*one);
  };
}
template <class Use>
std::function<void(view&)> with_responder(Use use) {
  return [use](view& v) {
    if (auto one = v.stage.responders.take()) use(*one);
  };
}

std::vector<call> calls_of_others() {
  return {
      {"remote_socket::id", with_remote([](auto& r) { (void)r.id(); })},
      {"remote_socket::handshake", with_remote([](auto& r) { (void)r.handshake().url(); })},
      {"remote_socket::rooms", with_remote([](auto& r) { (void)r.rooms(); })},
      {"remote_socket::data_json", with_remote([](auto& r) { (void)r.data_json(); })},
      {"remote_socket::emit", with_remote([](auto& r) { (void)r.emit("x"); })},
      {"remote_socket::emit_with_ack", with_remote([](auto& r) { (void)r.emit_with_ack("x"); })},
      {"remote_socket::ask", with_remote([](const remote_socket& r) { (void)r.ask<int>("x"); })},
      {"remote_socket::timeout",
       with_remote([](auto& r) { (void)r.timeout(1ms).emit("x", ignore); })},
      {"remote_socket::send", with_remote([](auto& r) { (void)r.send("x"); })},
      {"remote_socket::write", with_remote([](auto& r) { (void)r.write("x"); })},
      {"remote_socket::volatile_", with_remote([](auto& r) { (void)r.volatile_().emit("x"); })},
      {"remote_socket::compress", with_remote([](auto& r) { (void)r.compress(false).emit("x"); })},
      {"remote_socket::join", with_remote([](auto& r) { (void)r.join("b"); })},
      {"remote_socket::leave", with_remote([](auto& r) { (void)r.leave("b"); })},
      {"remote_socket::disconnect", with_remote([](auto& r) { (void)r.disconnect(); })},
      {"responder::status", with_responder([](auto& r) { r.status(201); })},  // then dropped
      {"responder::header", with_responder([](auto& r) { r.header("X-A", "b").end(); })},
      {"responder::type", with_responder([](auto& r) { r.type("text/html").end(); })},
      {"responder::cookie", with_responder([](auto& r) { r.cookie("a", "b").end(); })},
      {"responder::clear_cookie", with_responder([](auto& r) { r.clear_cookie("a").end(); })},
      {"responder::current", with_responder([](auto& r) { r.current().status = 201; })},
      {"responder::send", with_responder([](auto& r) { r.send("yes"); })},
      {"responder::send_file", with_responder([](auto& r) { r.send_file("/nowhere"); })},
      {"responder::json", with_responder([](auto& r) { r.json("{}"); })},
      {"responder::end", with_responder([](auto& r) { r.end(); })},
      {"responder::redirect", with_responder([](auto& r) { r.redirect("/"); })},
      {"responder::respond", with_responder([](auto& r) { r.respond({}); })},
  };
}

std::vector<call> joined(std::initializer_list<std::vector<call> (*)()> parts) {
  std::vector<call> all;
  for (auto* make : parts) {
    for (auto& one : make()) all.push_back(std::move(one));
  }
  return all;
}

}  // namespace

std::vector<call> calls_of_server() {
  return joined({calls_of_main_namespace, calls_of_server_alone, calls_of_cluster});
}

std::vector<call> calls_of_handles() {
  return joined({registrations_of_namespace, calls_of_namespace, calls_of_operators,
                 calls_of_sockets, calls_of_others});
}

}  // namespace gossamer::test
