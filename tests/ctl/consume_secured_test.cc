// consume and tail on Brokers that require TLS and AUTH.
#include "sim/broker/auth_server.h"
#include "tests/ctl/worker.h"

namespace rq::ctl::test {
namespace {

class SecuredWorker : public Consuming {
 protected:
  SecuredWorker() {
    auth.answer = [](const std::string& head) {
      return has(head, "secret=right&") && has(head, "common_name=own.pem") && has(head, "tls=true")
                 ? sim::AuthServer::grant(R"(["subscribe"])", "orders", R"([".*"])")
                 : sim::WebServer::status(403);
    };
    auth.start();
    configure = [this](broker::Config& config) {
      config.security.tls.present = config.security.tls.required = true;
      config.security.tls.certificate_file = config.security.tls.private_key_file = "server.pem";
      config.security.auth_http_addresses = {auth.process().ip() + ":80"};
      config.security.leaves_http_open = true;  // as with nsqd's flags, so that only the NSQ port can refuse these commands
    };
    add_broker("rustqueue-3", false);
    must("channel create orders billing");
    secured = " --brokers " + address(3);
    must("pub orders secured" + secured);
    auth_secret = "right";
  }

  sim::AuthServer auth{world, world.make_disk("auth"), "auth", "0.0.0.0:80"};
  const std::string tls = " --tls-ca ca.pem --tls-cert own.pem --tls-key own.key";
  std::string secured;
};

TEST_F(SecuredWorker, ConsumeAndTailShowTheirCertificateAndSecret) {
  must("consume orders billing --count 1" + secured + tls + " -- work");
  EXPECT_TRUE(handled.contains("secured"));
  meanwhile = [&](sim::ProgramProcess&, const Result&) {
    world.run_for(kSecond);
    must("pub orders new" + secured + tls);
  };
  EXPECT_EQ(must("tail orders --count 1" + secured + tls), "new\n");
}

TEST_F(SecuredWorker, EachRefusalNamesItsFlagAndTlsIsNeverDropped) {
  const auto error_of = [&](const std::string& flags) {
    const Result result = run("consume orders billing" + flags + " -- work");
    EXPECT_EQ(result.status, 1) << flags;
    return result.err.substr(result.err.find("Error: "));
  };
  fill(3);
  EXPECT_TRUE(has(error_of(secured), "the Broker requires TLS; name its CA's file with --tls-ca"));
  const Result plain = run("consume orders billing --brokers " + address(0) + tls + " -- work");
  EXPECT_TRUE(plain.status == 1 && has(plain.err, "the Broker offers no TLS")) << plain.err;
  auth_secret = "wrong";
  EXPECT_TRUE(has(error_of(secured + tls), "E_UNAUTHORIZED AUTH no authorizations found; check --auth-secret-file"));
  auth_secret = "";
  EXPECT_TRUE(has(error_of(secured + tls), "the Broker requires AUTH; name the secret's file with --auth-secret-file"));
  EXPECT_TRUE(started.empty());
}

TEST_F(SecuredWorker, WithACaNoRequestReachesABrokerInClearText) {
  sim::WebServer& plain = add_web_pod("rustqueue-4", sim::WebServer::document(R"({"node_id":5})"));
  tokens.admin = "the admin";
  const std::string address = plain.process().ip();
  for (const std::string& way : {" --brokers " + address, " --brokers http://" + address, std::string(" --broker 4")})
    for (const std::string command : {"pub orders secret", "peek orders", "topic empty orders --yes"})
      EXPECT_EQ(run(command + way + " --tls-ca ca.pem").status, 1) << command << way;
  for (const std::string& head : plain.heads) EXPECT_FALSE(has(head, "HTTP/1.1")) << head;
}

TEST_F(SecuredWorker, APodMustProveItsNameInTheBrokersService) {
  const auto with_name = [&](const std::string& name) {
    brokers[3]->process().tls.certificate = {.validity = {{}, {INT64_MAX}}, .only_name = name};
    return run("pub orders hello --direct --broker 3 --tls-ca ca.pem");
  };
  EXPECT_EQ(with_name("rustqueue-3.rustqueue-brokers.default.svc").status, 0);
  EXPECT_TRUE(has(with_name("rustqueue-3.rustqueue-brokers.staging.svc").err, "not valid for this name"));
}

TEST_F(SecuredWorker, ASuggestedCommandKeepsTheCa) {
  must("pub orders.billing.DLQ failed" + secured + tls);
  EXPECT_TRUE(has(run("doctor" + secured + tls).out, secured + tls));
}

TEST_F(SecuredWorker, ABrokerThatRefusesAWorkerIsNamedAndDoesNotEndItsOtherWork) {
  fill(3);
  const Result result = run("consume orders billing --count 3 -- work");
  EXPECT_EQ(result.status, 0);
  EXPECT_TRUE(has(result.err, "rustqueue-3: the Broker requires TLS")) << result.err;
}

}  // namespace
}  // namespace rq::ctl::test
