// What an API server has of one kind of objects, kept up to date by a watch:
//
//   kube::Informer pods(client, {.resource = kPods, .name_space = "prod", .labels = "app=queue"}, nullptr);
//   pods.start(now);
//   while (auto event = client.next())
//     if (!pods.take(*event)) serve(*event);
//   if (pods.known()) look_at(pods.objects());
//
//  I1 An object never gets older: what its owner learned by an answer stays until the watch tells something newer.
//  I2 An answer that the watch has overtaken counts for nothing: what was deleted stays away, and so does what a new list lacks.
//     Versions decide that, not uids: to a watch by labels an object is deleted when it loses them, and may come again.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "core/kube/client.h"

namespace rq::kube {

class Informer {
 public:
  using Trim = void (*)(Json& object);  // removes what nobody reads, and may be applied twice; managedFields always go

  Informer(Client& client, Request watched, Trim trim);

  void start(Now now);
  void stop();
  bool take(Event& event);                                          // false: it belongs to somebody else
  void learn(Json object);                                          // from the answer to a write
  void forget(const std::string& name, std::string_view uid = {});  // with a uid: a successor of that name stays

  bool known() const { return known_; }                                    // the first list has come
  const std::map<std::string, Json>& objects() const { return objects_; }  // by name: of one namespace, or of none
  const Json* find(const std::string& name) const;
  std::uint64_t changes() const { return changes_; }       // so far
  const std::string& trouble() const { return trouble_; }  // why nothing new comes; empty: it does

 private:
  void renew(Json object);
  void put(Json object);

  Client& client_;
  Request watched_;
  const Trim trim_;
  RequestId request_ = RequestId::none;
  bool known_ = false;
  std::map<std::string, Json> objects_;
  std::string told_;  // the version that the watch has come to
  std::uint64_t changes_ = 0;
  std::string trouble_;
};

}  // namespace rq::kube
