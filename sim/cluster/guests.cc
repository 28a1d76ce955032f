#include "sim/cluster/guests.h"

#include <fmt/format.h>

#include "core/base/json_writer.h"
#include "sim/kit/client.h"
#include "sim/kit/http_text.h"

namespace rq::sim::cluster {
namespace {

constexpr int kConversations = 4;

class Guests {
 public:
  Guests(Stage& stage, Members& members)
      : stage_(stage), members_(members), random_(stage.world.random("guests")), disk_(stage.world.make_disk("guests")) {}

  void converse() {
    const bool half_close = random_.chance(400);
    const std::string script = draw_script(half_close);
    Client direct(stage_.world, disk_, next_name()), proxied(stage_.world, disk_, next_name());
    direct.connect(broker_name(0) + ":4150");
    proxied.connect(proxy_name(0) + ":4150");
    direct.send(as_the_proxy_takes(script));
    proxied.send(script);
    if (half_close)
      for (Client* client : {&direct, &proxied}) client->shutdown_write();
    stage_.world.run_for(2 * kSecond);
    if (transcript(direct) != transcript(proxied))
      stage_.fail(fmt::format("G1: to {} a Broker says {}, and the proxy {}", json_quoted(script.substr(0, 300)),
                              transcript(direct), transcript(proxied)));
    direct.close();
    proxied.close();
    const auto serves_guest = [](const Members::Broker& broker) { return broker.process->broker().has_client("guest"); };
    if (!stage_.world.run_until([&] { return std::ranges::none_of(members_.brokers(), serves_guest); }, 5 * kSecond))
      stage_.fail("G2: a Broker keeps the connection of a guest who has left");
  }

  void request() {
    const std::string text =
        one_of({http_request("POST", "/pub?topic=guests", "m", {}), http_request("POST", "/pub?topic=guests", "", {}),
                http_request("POST", "/mpub?topic=guests", "a\nb", {}), http_request("POST", "/pub?topic=a*", "m", {}),
                http_request("POST", "/topic/create?topic=guests", "", {}),
                http_request("POST", "/topic/pause?topic=none", "", {}), http_request("GET", "/nowhere", "", {}),
                http_request("GET", "/pub?topic=guests", "", {}), http_request("GET", "/ping", "", {})});
    const std::string direct = ask(broker_name(0), text), proxied = ask(proxy_name(0), text);
    if (direct != proxied)
      stage_.fail(fmt::format("G1: to {} a Broker says {}, and the proxy {}", json_quoted(text), direct, proxied));
  }

  void stop_proxy() {
    ProgramProcess& proxy = *members_.proxies().front().process;
    stage_.availability.absences.add(proxy_name(0), stage_.world.now());
    Client guest(stage_.world, disk_, next_name());
    guest.connect(proxy_name(0) + ":4150");
    for (int round = 0; round < 2; ++round) {
      guest.pub("guests", "m");
      if (round == 1) proxy.request_stop();
      if (guest.answer().payload != "OK") stage_.fail("G3: a publish around the proxy's stop is not acknowledged");
    }
    stage_.world.run_until([&] { return !proxy.running(); }, 5 * kSecond);
    if (proxy.running() || proxy.ended.value().status != 0) stage_.fail("G3: the proxy does not stop");
  }

 private:
  std::string next_name() { return "guest-" + std::to_string(++clients_); }
  std::string one_of(std::initializer_list<std::string> texts) { return *(texts.begin() + random_.below(texts.size())); }

  // In front of several Brokers, the proxy refuses a SUB as a Broker refuses an unknown command.
  std::string as_the_proxy_takes(std::string script) {
    const std::size_t at = script.find("SUB unused");
    return at != std::string::npos && members_.brokers().size() > 1 ? script.replace(at, 3, "WHAT") : script;
  }

  std::string good_command() {
    const std::string body(1 + random_.below(200), 'm');
    return one_of({pub_command("guests", body), mpub_command("guests", {"a", body}, body.size()),
                   dpub_command("guests", 10, body), "NOP\n"});
  }

  std::string draw_script(bool may_break_off) {
    std::string script = random_.chance(800) ? identify_command(R"({"client_id":"guest"})") : "";
    for (std::uint64_t count = random_.below(4); count > 0; --count) script += good_command();
    const std::string last = good_command();
    if (may_break_off) return script + last.substr(0, random_.below(last.size() + 1));
    return script + one_of({last, "SUB unused c#ephemeral\nRDY 1\n" + last, "WHAT\n", "RDY 1\n", "PUB a*\n", "DPUB guests\n",
                            pub_command("guests", ""), mpub_command("guests", {"a", ""}), identify_command("{"),
                            std::string(2'000, 'x') + "\n"});
  }

  // The details of an error may differ. The proxy does not tell a batch that ends in its count from one that ends in a message.
  static std::string transcript(const Client& client) {
    std::string text;
    for (const Frame& frame : client.frames())
      text += frame.is_error("E_BAD_BODY") ? "E_BAD_MESSAGE " : frame.payload.substr(0, frame.payload.find(' ')) + " ";
    return text + (client.closed() ? "and closes" : "and waits");
  }

  std::string ask(const std::string& host, const std::string& text) {
    Client client(stage_.world, disk_, next_name());
    client.connect(host + ":4151", "");
    client.send(text);
    std::optional<HttpReply> reply;
    stage_.world.run_until([&] { return (reply = parse_reply(client.raw(), client.closed())).has_value(); }, 5 * kSecond);
    client.close();
    return reply ? fmt::format("{} {}", reply->status, reply->body) : "nothing";
  }

  Stage& stage_;
  Members& members_;
  Random random_;
  SimDisk& disk_;
  int clients_ = 0;
};

}  // namespace

void send_guests(Stage& stage, Members& members) {
  Guests guests(stage, members);
  for (int i = 0; i < kConversations && stage.failure.empty(); ++i) {
    guests.converse();
    guests.request();
  }
  guests.stop_proxy();
}

}  // namespace rq::sim::cluster
