// `rustqueued --import-nsqd`: an import without a Broker. Running it again on the same files succeeds and changes nothing.
#pragma once

#include <optional>
#include <string>

#include "core/io/program.h"
#include "core/migration/migration.h"

namespace rq::migration {

class ImportProgram final : public io::Program {
 public:
  ImportProgram(io::Host& host, const Options& options) : migration_(host, options), data_path_(options.data_path) {}

  void start(Now) override {}
  void request_stop() override { migration_.interrupt(); }
  const io::End* ended() const override { return end_ ? &*end_ : nullptr; }
  void expire(Now) override {}
  void settle(Now now) override;
  Instant next_deadline() const override { return Instant::never(); }

 private:
  Migration migration_;
  const std::string data_path_;
  std::optional<io::End> end_;
};

}  // namespace rq::migration
