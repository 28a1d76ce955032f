// Reads a long list of objects, such as Topics or clients, into values one by one.
#pragma once

#include <string_view>
#include <utility>
#include <vector>

#include "core/base/json_reader.h"

namespace rq::wire {

// One target for all elements of a list: the members of each are read into `current`, which then joins the list.
template <class Row>
class Rows : public JsonTarget {
 public:
  const char* on_array_begin() override { return nullptr; }
  JsonTarget* element() override { return &members_; }

 protected:
  class Members final : public JsonObject {
   public:
    explicit Members(Rows& rows) : rows_(rows) {}
    const char* on_object_begin() override {
      rows_.current_ = {};
      rows_.begin();
      return JsonObject::on_object_begin();
    }
    const char* on_object_end() override {
      if (const char* wrong = JsonObject::on_object_end()) return wrong;
      rows_.end();
      rows_.out_->push_back(std::move(rows_.current_));
      return nullptr;
    }

   private:
    Rows& rows_;
  };
  virtual void begin() {}
  virtual void end() {}
  void add(std::string_view name, JsonTarget& target) { members_.add(name, target, JsonObject::Need::optional); }
  void need(std::string_view name, JsonTarget& target) { members_.add(name, target); }

  std::vector<Row>* out_ = nullptr;
  Row current_;

 private:
  Members members_{*this};
};

}  // namespace rq::wire
