#include "core/broker/http/native_topics.h"

#include "core/wire/tables.h"

namespace rq::broker {
namespace {

class NativeStats final : public NativeTopics {
 public:
  NativeStats(wire::Statistics head, std::vector<queue::TopicStats> topics)
      : NativeTopics(std::move(topics)), head_(std::move(head)) {}

 private:
  void begin() override { wire::open_list(json_, head_, "topics"); }
  void end() override { wire::close_list(json_, head_, "topics"); }

  const wire::Statistics head_;
};

}  // namespace

void NativeTopics::begin_topic(const queue::TopicStats& topic) { wire::open_list(json_, wire::TopicCounts{topic}, "channels"); }

void NativeTopics::begin_channel(const queue::TopicStats&, const queue::ChannelStats& channel) {
  wire::put_value<wire::ChannelCounts>(json_, channel);
}

void NativeTopics::end_topic(const queue::TopicStats&) { json_.end_array().end_object(); }

std::unique_ptr<http::Rendering> native_stats_json(wire::Statistics head, std::vector<queue::TopicStats> topics) {
  return std::make_unique<NativeStats>(std::move(head), std::move(topics));
}

}  // namespace rq::broker
