#include "core/migration/import_program.h"

namespace rq::migration {

void ImportProgram::settle(Now now) {
  migration_.settle(now);
  switch (migration_.state()) {
    case Migration::State::working:
      break;
    case Migration::State::done:
      end_ = {0, {}};
      break;
    case Migration::State::behind:
      end_ = {1, data_path_ +
                     " already holds a Broker's data. Import into an empty directory, or start the Broker with "
                     "storage.nsqd_data_path to add nsqd's newer messages"};
      break;
    case Migration::State::interrupted:
      end_ = {1, "the import was interrupted. Run it again to start from the beginning"};
      break;
    case Migration::State::failed:
      end_ = {1, migration_.failure()};
      break;
  }
}

}  // namespace rq::migration
