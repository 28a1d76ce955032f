// The topics file of a run: its first text, its edits under load, and what the ledger is told of both.
//
//  BT1 A Broker that is free of faults applies an edit.
//  BT2 A tick is a message like any other. It is owed if the Broker has served through its time and nothing could refuse it.
#pragma once

#include "core/declared/declarations.h"
#include "sim/broker/broker_life.h"

namespace rq::sim {

class TopicsFile {
 public:
  // The wall clock of a run starts so long before a full minute, so that a schedule has a tick among the faults.
  static constexpr std::int64_t kFirstTickNs = 4 * kSecond;

  TopicsFile(Stage& stage, BrokerLife& life, SimDisk& disk) : stage_(stage), life_(life), disk_(disk) {}
  TopicsFile(const TopicsFile&) = delete;

  void declare();            // before the first start
  void edit(Random& draws);  // one of the first Channel's limits
  void end_schedule();       // Ticks would keep the Broker from coming to rest.
  bool applied() const { return !awaited_; }

 private:
  void write();
  void await_reload();
  void expect_tick();

  Stage& stage_;
  BrokerLife& life_;
  SimDisk& disk_;
  declared::Entry entry_;  // of every Topic
  bool exists_ = false, scheduled_ = false;
  declared::Declarations written_;
  bool awaited_ = false;
  int looks_ = 0;  // in a row that have found the latest text applied
};

}  // namespace rq::sim
