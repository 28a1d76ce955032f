#include "core/kube/informer.h"

#include <utility>

#include "core/base/text.h"

namespace rq::kube {
namespace {

// Servers count up; whoever has another kind of version is believed to tell things in their order.
bool is_before(std::string_view a, std::string_view b) {
  const auto first = parse_decimal(a), second = parse_decimal(b);
  return first && second && *first < *second;
}

bool is_older(const Json& a, const Json& b) { return is_before(version_of(a), version_of(b)); }

}  // namespace

Informer::Informer(Client& client, Request watched, Trim trim) : client_(client), watched_(std::move(watched)), trim_(trim) {
  watched_.verb = Verb::watch;
  watched_.trim = trim;
}

void Informer::start(Now now) { request_ = client_.start(watched_, now); }

void Informer::stop() {
  if (request_ != RequestId::none) client_.cancel(std::exchange(request_, RequestId::none));
}

bool Informer::take(Event& event) {
  if (request_ == RequestId::none || event.id != request_) return false;
  switch (event.what) {
    case Event::What::listed: {
      std::map<std::string, Json> before = std::exchange(objects_, {});
      for (Json& item : event.items) {
        const auto was = before.find(std::string(name_of(item)));
        if (was != before.end() && uid_of(was->second) == uid_of(item) && is_older(item, was->second))
          item = std::move(was->second);
        put(std::move(item));
      }
      told_ = event.version;
      known_ = true;
      ++changes_;
      trouble_.clear();
      break;
    }
    case Event::What::changed:
      told_ = version_of(event.object);
      renew(std::move(event.object));
      trouble_.clear();
      break;
    case Event::What::deleted: {
      const auto at = objects_.find(std::string(name_of(event.object)));
      if (at != objects_.end() && !is_older(event.object, at->second)) objects_.erase(at);
      told_ = version_of(event.object);
      ++changes_;
      break;
    }
    case Event::What::troubled:
      trouble_ = event.failure.text();
      break;
    case Event::What::resumed:
      trouble_.clear();
      break;
    case Event::What::failed:
      trouble_ = event.failure.text();
      request_ = RequestId::none;
      break;
    case Event::What::done:
      break;
  }
  return true;
}

void Informer::learn(Json object) {
  const bool overtaken = !told_.empty() && (version_of(object) == told_ || is_before(version_of(object), told_));
  if (!overtaken) renew(std::move(object));
}

void Informer::renew(Json object) {
  const auto at = objects_.find(std::string(name_of(object)));
  const bool known = at != objects_.end() && uid_of(object) == uid_of(at->second);
  if (known && (is_older(object, at->second) || version_of(object) == version_of(at->second))) return;
  ++changes_;
  put(std::move(object));
}

void Informer::forget(const std::string& name, std::string_view uid) {
  const auto at = objects_.find(name);
  if (at == objects_.end() || (!uid.empty() && uid != uid_of(at->second))) return;
  objects_.erase(at);
  ++changes_;
}

const Json* Informer::find(const std::string& name) const {
  const auto at = objects_.find(name);
  return at == objects_.end() ? nullptr : &at->second;
}

void Informer::put(Json object) {
  std::string name(name_of(object));
  if (name.empty() || !object.is_object()) return;
  if (const auto metadata = object.get_object().find("metadata"); metadata->value().is_object())
    metadata->value().get_object().erase("managedFields");
  if (trim_ != nullptr) trim_(object);
  objects_[std::move(name)] = std::move(object);
}

}  // namespace rq::kube
