// What is asked of the Console over HTTP, and the parts of its answers that are the same everywhere.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/slice.h"
#include "core/console/pages.h"
#include "core/http/request_parser.h"
#include "core/http/response.h"

namespace rq::console {

enum class ManageRoute : std::uint8_t {
  unlock,
  lock,
  preview,
  apply,
  letters,
  letters_progress,
  letters_preview,
  letters_apply,
  blocked_keys
};

struct Asked {
  enum class What : std::uint8_t { snapshot, clients, find, management, manage, health, readiness, metrics, file, refused };
  What what = What::file;
  std::string path{};              // of a file
  bool with_stamp = false;         // the form for the web page: Topics once
  std::string stamp{};             // of the Topics that the page has
  std::string topic{}, channel{};  // of clients
  std::string id{}, unique_id{};   // of find, with `topic`; it has one of them
  ManageRoute route{};             // of manage
  http::Response refusal{};
};

// `base`: "" or "/queue": a path that a proxy in front does not take away.
Asked read_question(const http::Request& request, std::string_view base);

// With a code and a text for people, as every error of the API.
http::Response refusal(int status, std::string_view code, std::string_view detail);
http::Response plain_json(int status, std::string body);

// Nothing but the Console's own files runs or is shown, nowhere else.
void secure(http::Response& response);

bool takes_gzip(const http::Request& request);
// The head of an answer with this text, and which of its two forms it is.
Slice choose(http::Response& head, const Text& text, bool gzip);

}  // namespace rq::console
