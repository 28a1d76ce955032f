#include "core/kube/request.h"

#include <utility>

#include "core/http/query.h"

namespace rq::kube {
namespace {

void put_segment(std::string& out, std::string_view text) {
  if (!text.empty()) out.append("/").append(http::percent_encode(text));
}

// As the server has it for every name in a path.
bool is_segment(std::string_view text) { return text != "." && text != ".." && text.find_first_of("/%") == text.npos; }

class QueryText {
 public:
  explicit QueryText(std::string& out) : out_(out) {}
  void add(std::string_view key, std::string_view value) {
    if (value.empty()) return;
    out_ += std::exchange(separator_, '&');
    out_.append(key).append("=").append(http::percent_encode(value));
  }

 private:
  std::string& out_;
  char separator_ = '?';
};

}  // namespace

Json deletion(const Deletion& options) {
  boost::json::object out{{"apiVersion", "v1"}, {"kind", "DeleteOptions"}};
  boost::json::object conditions;
  if (!options.uid.empty()) conditions["uid"] = boost::json::string_view(options.uid.data(), options.uid.size());
  if (!options.version.empty())
    conditions["resourceVersion"] = boost::json::string_view(options.version.data(), options.version.size());
  if (!conditions.empty()) out["preconditions"] = std::move(conditions);
  if (options.grace_seconds) out["gracePeriodSeconds"] = *options.grace_seconds;
  if (!options.propagation.empty())
    out["propagationPolicy"] = boost::json::string_view(options.propagation.data(), options.propagation.size());
  return out;
}

const char* defect_of(const Request& request) {
  const bool many = request.verb == Verb::list || request.verb == Verb::watch;
  if (request.resource.version.empty() || request.resource.plural.empty()) return "no resource is named";
  if (many && !request.name.empty()) return "a list or watch takes a field selector instead of a name";
  if (!many && request.verb != Verb::create && request.name.empty()) return "no object is named";
  if (!is_segment(request.name_space) || !is_segment(request.name)) return "not a name";
  return nullptr;
}

std::string_view method_of(Verb verb) {
  switch (verb) {
    case Verb::get:
    case Verb::list:
    case Verb::watch:
      return "GET";
    case Verb::create:
      return "POST";
    case Verb::replace:
      return "PUT";
    case Verb::merge:
    case Verb::apply:
      return "PATCH";
    case Verb::remove:
      return "DELETE";
  }
  return {};
}

std::string_view content_type_of(Verb verb) {
  if (verb == Verb::merge) return "application/merge-patch+json";
  if (verb == Verb::apply) return "application/apply-patch+yaml";  // of which JSON is a part
  return "application/json";
}

std::string target_of(const Request& request, const Cursor& cursor) {
  std::string out = request.resource.group.empty() ? "/api" : "/apis";
  put_segment(out, request.resource.group);
  put_segment(out, request.resource.version);
  if (!request.name_space.empty()) {
    out += "/namespaces";
    put_segment(out, request.name_space);
  }
  put_segment(out, request.resource.plural);
  if (request.verb != Verb::create || !request.subresource.empty()) put_segment(out, request.name);
  put_segment(out, request.subresource);

  QueryText query(out);
  if (request.verb == Verb::list || request.verb == Verb::watch) {
    query.add("labelSelector", request.labels);
    query.add("fieldSelector", request.fields);
    if (cursor.watch_seconds > 0) {
      query.add("watch", "true");
      query.add("allowWatchBookmarks", "true");
      query.add("resourceVersion", cursor.version);
      query.add("timeoutSeconds", std::to_string(cursor.watch_seconds));
    } else if (request.page > 0 && !cursor.whole) {
      query.add("limit", std::to_string(request.page));
    }
    query.add("continue", cursor.page_token);
  }
  if (request.verb == Verb::get || request.verb == Verb::list) {
    if (request.may_be_old && cursor.page_token.empty()) query.add("resourceVersion", "0");
  } else if (changes(request.verb) && request.verb != Verb::remove) {
    query.add("fieldManager", request.manager);
    if (request.verb == Verb::apply) query.add("force", "true");
  }
  return out;
}

}  // namespace rq::kube
