// The examples of docs/api/events.md: what handlers take and give, typed events, values.
#include "tests/unit/api/site.hpp"

#include <boost/describe.hpp>

#include <cstdio>
#include <fstream>
#include <gossamer/contract.hpp>
#include <map>
#include <optional>
#include <variant>

namespace gossamer::api {
namespace {

using ApiEvents = site;

TEST_F(ApiEvents, Parameters) {
  // example: parameters
  io.on("one", [] { return "no arguments wanted"; });
  io.on("two", [](int number, std::string text) { return text + std::to_string(number); });
  io.on("three", [](gossamer::socket client, std::optional<int> extra) {  // may be absent or null
    return client.id().size() + static_cast<std::size_t>(extra.value_or(0));
  });
  io.on("four", [](int first, gossamer::args rest) { return first + int(rest.size()); });
  io.on("five", [](gossamer::socket, std::string text, gossamer::ack reply) { reply(text, 5); });
  // end
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["one",1,2,3])"), R"(["no arguments wanted"])");
  EXPECT_EQ(ada.ask(R"(["two",2,"x"])"), R"(["x2"])");
  EXPECT_EQ(ada.ask(R"(["three"])"), "[20]");
  EXPECT_EQ(ada.ask(R"(["four",1,"a","b"])"), "[3]");
  EXPECT_EQ(ada.ask(R"(["five","x"])"), R"(["x",5])");
}

// -- typed events ---------------------------------------------------------------------------------

// example: event, values
struct order {
  std::string symbol;
  int quantity = 0;
  std::optional<double> limit;  // may be absent
};
BOOST_DESCRIBE_STRUCT(order, (), (symbol, quantity, limit))

// The first type is the event's argument, and the second is its ack.
inline constexpr gossamer::event<order, int> place{"place"};
inline constexpr gossamer::event<std::string> news{"news"};  // no ack
inline constexpr gossamer::event<> closed{"closed"};         // no argument and no ack
// An event with several arguments is written as a function. This ack has two values.
inline constexpr gossamer::event<gossamer::values<int, double>(std::string symbol, int days)>
    history{"history"};
// end

TEST_F(ApiEvents, TypedEvents) {
  // example: event, values
  io.on(place, [](gossamer::socket client, order purchase) {
    client.emit(news, purchase.symbol + " is bought");
    return purchase.quantity;
  });
  io.on(history, [](std::string symbol, int days) {
    return gossamer::values(days, symbol == "ACME" ? 1.5 : 0);
  });
  io.on("ask back", [](gossamer::socket client) -> gossamer::task<int> {
    const auto sold_count = co_await client.ask(place, {"ACME", 5, 1.5});  // result<int>
    co_return sold_count ? *sold_count : 0;
  });
  // end
  io.emit(closed);
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["history","ACME",3])"), "[3,1.5]");
  EXPECT_EQ(ada.ask(R"(["place",{"symbol":"ACME","quantity":3}])"), "[3]");
  EXPECT_EQ(ada.hears(), R"(["news","ACME is bought"])");
  EXPECT_EQ(
      ada.ask(R"(["place",{"symbol":"ACME"}])"),
      R"([{"error":{"code":"bad_arguments","message":"place[0].quantity: expected integer, got nothing"}}])");
  ada.wire.text(R"(427["ask back"])");
  EXPECT_EQ(ada.hears(), R"(["place",{"symbol":"ACME","quantity":5,"limit":1.5}])");
  ada.answers("[4]");
  EXPECT_EQ(ada.wire.frame(), "text:437[4]");
}

TEST_F(ApiEvents, Contract) {
  // example: contract::contract, contract::from_clients, contract::to_clients
  // example: contract::typescript, contract::asyncapi
  gossamer::contract contract("Shop", "1.2.0");
  contract.from_clients(place, history).to_clients(news, closed);
  std::ofstream("contract.ts") << contract.typescript();
  std::ofstream("asyncapi.json") << contract.asyncapi();
  // end
  EXPECT_THAT(contract.typescript(), HasSubstr(R"(
export interface Order {
  symbol: string;
  quantity: number;
  limit?: number | null;
}

export interface ClientToServerEvents {
  "place": (value1: Order, done: (answer1: number | Failure) => void) => void;
  "history": (value1: string, value2: number, done: (answer1: number | Failure, answer2?: number) => void) => void;
}
export interface ServerToClientEvents {
  "news": (value1: string) => void;
  "closed": () => void;
}
)"));
  EXPECT_THAT(contract.asyncapi(), HasSubstr(R"("required":["symbol","quantity"])"));
  std::remove("contract.ts");
  std::remove("asyncapi.json");
}

// -- values ---------------------------------------------------------------------------------------

TEST_F(ApiEvents, Types) {
  // example: types
  io.on("types", [](std::vector<int> list, std::map<std::string, double> prices,
                    std::variant<int, std::string> number_or_text, std::tuple<int, bool> pair,
                    boost::json::value json) {
    return boost::json::array{list.size(), prices.at("tea"), number_or_text.index(),
                              std::get<1>(pair), json};
  });
  // end
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["types",[1,2],{"tea":2.5},"x",[1,true],{"a":null}])"),
            R"([[2,2.5,1,true,{"a":null}]])");
}

}  // namespace
}  // namespace gossamer::api

// example: json_codec
namespace shop {
struct cents {
  std::int64_t amount = 0;
};
}  // namespace shop

// On the wire a price is a text: "2.50".
template <>
struct gossamer::json_codec<shop::cents> {
  static std::string expects() { return "price"; }
  static bool read(json_reader& reader, shop::cents& price) {
    std::string text;
    if (!reader.string(text)) return false;
    if (text.size() < 4 || text[text.size() - 3] != '.') return reader.fail("expected price");
    price.amount = std::stoll(text.erase(text.size() - 3, 1));
    return true;
  }
  static void write(json_writer& writer, const shop::cents& price) {
    auto text = std::to_string(price.amount);
    writer.string(text.insert(text.size() - 2, "."));
  }
};
// end

namespace gossamer::api {
namespace {

TEST_F(ApiEvents, TypesOfYourOwn) {
  // example: json_codec
  io.on("double", [](shop::cents price) { return shop::cents{2 * price.amount}; });
  // end
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["double","2.50"])"), R"(["5.00"])");
  EXPECT_THAT(ada.ask(R"(["double","2,50"])"), HasSubstr("double[0]: expected price"));
}

TEST_F(ApiEvents, AnAnswerWhoseCodecThrowsIsMalformed) {
  io.on("offer", [](gossamer::socket client) {
    client.emit(gossamer::event<void, shop::cents>{"price?"},
                [client](gossamer::result<shop::cents> price) {
                  client.emit("malformed", !price && price.error() == errc::bad_arguments);
                });
  });
  client ada(io);
  ada.wire.text(R"(42["offer"])");
  EXPECT_EQ(ada.hears(), R"(["price?"])");
  ada.answers(R"(["xx.yy"])");
  EXPECT_EQ(ada.hears(), R"(["malformed",true])");
}

TEST_F(ApiEvents, Binaries) {
  // example: bytes, bytes::filled, bytes::size, bytes::empty, bytes::data, bytes::view
  io.on("upload", [](gossamer::socket client, std::string name, gossamer::bytes content) {
    if (content.empty()) return;
    // view() has the same bytes as data() and size().
    client.emit("begins with", std::string(content.view().substr(1, 3)));
    const auto doubled_content = gossamer::bytes::filled(2 * content.size(), [&](char* output) {
      std::copy_n(content.data(), content.size(), output);
      std::copy_n(content.data(), content.size(), output + content.size());
    });
    client.emit("stored", name, doubled_content, gossamer::bytes("thanks"));
  });
  // end
  client ada(io);
  ada.wire.text(R"(451-["upload","a.png",{"_placeholder":true,"num":0}])");
  ada.wire.binary("\x89PNG....");
  EXPECT_EQ(ada.hears(), R"(["begins with","PNG"])");
  EXPECT_EQ(ada.hears(),
            R"(["stored","a.png",{"_placeholder":true,"num":0},{"_placeholder":true,"num":1}])");
  EXPECT_THAT(ada.attachments, ElementsAre("binary:\x89PNG....\x89PNG....", "binary:thanks"));
}

TEST_F(ApiEvents, Args) {
  // example: args::size, args::empty, args::items, args::raw, args::at, args::get, args::from
  io.on("any", [](gossamer::args arguments) {
    if (arguments.empty()) return std::string("nothing");
    const auto number = arguments.get<int>(0);  // the converted argument, or an error
    const boost::json::value second = arguments.at(1);
    const gossamer::args rest = arguments.from(2);  // shares the text
    return std::to_string(number ? *number : -1) + " " + std::string(arguments.raw(0)) + " " +
           std::string(second.as_string()) + " " + std::to_string(rest.size()) + ": " +
           std::string(rest.items());
  });
  // end
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["any"])"), R"(["nothing"])");
  EXPECT_EQ(ada.ask(R"(["any",1.0,"x",{"a":1},12345678901234567890])"),
            R"(["1 1.0 x 2: {\"a\":1},12345678901234567890"])");
}

TEST_F(ApiEvents, ArgsRelay) {
  // example: args::args, args::attachments, args::view
  io.on("relay", [](gossamer::socket sender, std::string room, gossamer::args rest) {
    sender.to(room).emit("relayed", rest);  // the arguments as they came, with binaries
    return rest.attachments().size() + rest.view().size();
  });
  // end
  io.on("enter", [](gossamer::socket client) { return !client.join("desk"); });
  client ada(io), bob(io);
  EXPECT_EQ(bob.ask(R"(["enter"])"), "[true]");
  EXPECT_EQ(ada.ask(R"(["relay","desk",1.50,{ "a" : 12345678901234567890 }])"), "[2]");
  EXPECT_EQ(bob.hears(), R"(["relayed",1.50,{ "a" : 12345678901234567890 }])");
}

TEST_F(ApiEvents, ArgsView) {
  // example: args_view::each, args_view::keep
  io.on_connection([](gossamer::socket client) {
    client.on_any_outgoing(
        [](gossamer::socket target, std::string_view event, const gossamer::args_view& arguments) {
          if (event != "hello") return;
          std::string line;
          arguments.each([&](std::string_view argument) { line.append(argument).append(";"); });
          target.data()["sent"] = line;
          // A view is valid only during the call, so keep() makes an `args` of it.
          target.set_data(arguments.keep());
        });
    client.emit("hello", 1, "x");
  });
  io.on("sent", [](gossamer::socket client) { return client.data<gossamer::args>(); });
  // end
  io.on("line",
        [](gossamer::socket client) { return std::string(client.data()["sent"].as_string()); });
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["sent"])"), R"([1,"x"])");
  EXPECT_EQ(ada.ask(R"(["line"])"), R"(["1;\"x\";"])");
}

TEST_F(ApiEvents, JsonText) {
  // example: from_json, to_json
  const auto valid_order = gossamer::from_json<order>(R"({"symbol":"ACME","quantity":5})");
  const auto invalid_order = gossamer::from_json<order>(R"({"symbol":"ACME","quantity":"5"})");
  const std::string text = gossamer::to_json(order{"ACME", 5, {}});
  // end
  EXPECT_EQ(valid_order->quantity, 5);
  EXPECT_EQ(invalid_order.error().message(), "quantity: expected integer, got string");
  EXPECT_EQ(text, R"({"symbol":"ACME","quantity":5})");
}

}  // namespace
}  // namespace gossamer::api
