#include "sim/operator/ctl_shell.h"

#include <boost/json/parse.hpp>
#include <memory>
#include <utility>

#include "core/base/check.h"
#include "core/ctl/ctl.h"

namespace rq::sim::ops {

CtlShell::CtlShell(Site& site, const std::string& name)
    : site_(site), process_(site.world(), name, site.world().make_disk(name), [this](io::Host& host, io::Turn&) {
        kube::Config config = site_.k8s().config();
        config.user_agent = "rustqueuectl";
        return std::make_unique<ctl::Ctl>(host, config, command_);
      }) {
  process_.after_turn = [this](Now) {
    ctl::Terminal& terminal = static_cast<ctl::Ctl&>(process_.program()).terminal();
    output_ += terminal.take_output();
    terminal.take_errors();
  };
  process_.on_end = [this](const io::End& end) { on_end(end); };
}

void CtlShell::run(ctl::Command command, Then then) {
  RQ_CHECK(!process_.running());
  command_ = std::move(command);
  command_.name = kQueueName;
  command_.format = ctl::Format::json;
  command_.yes = true;
  RQ_CHECK(ctl::check(command_).empty());
  then_ = std::move(then);
  output_.clear();
  process_.boot();
}

void CtlShell::run_all(std::deque<ctl::Command> commands, Then then) {
  ctl::Command first = std::move(commands.front());
  commands.pop_front();
  run(std::move(first), [this, commands = std::move(commands), then = std::move(then)](const Result& result) {
    result.ok && !commands.empty() ? run_all(commands, then) : then(result);
  });
}

void CtlShell::on_end(const io::End& end) {
  boost::system::error_code error;
  const Result result{end.status == 0, boost::json::parse(output_, error)};
  if (result.ok && error) site_.fail("JX3: rustqueuectl has succeeded and printed no JSON: " + output_);
  std::exchange(then_, {})(result);
}

}  // namespace rq::sim::ops
