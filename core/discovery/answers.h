// What discovery answers over HTTP: a function of the request and of what is known. Consumers and nsqadmin read the routes of
// nsqlookupd, producers' proxies those under /v1.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/base/histogram.h"
#include "core/discovery/catalog.h"
#include "core/discovery/external_addresses.h"
#include "core/discovery/owners.h"
#include "core/http/rendering.h"
#include "core/http/request_parser.h"
#include "core/http/response.h"

namespace rq::discovery {

// Three addresses that stand for all Brokers, for producers of the Kodo profile.
struct Gateways {
  bool enabled = false;
  std::string address;
};

struct View {
  const Catalog& catalog;  // outlives the answer
  const Gateways& gateways;
  const std::vector<std::string>& allowed_origins;  // of pages that may read /lookup
  std::uint16_t http_port;
  bool source_ready;  // the Brokers were found, and one answered, a short time ago
  const Histogram& polls;
  const Histogram& cycles;
  std::uint64_t source_timeouts, failed_polls;
  bool source_stale = false;  // the Brokers are found without the API server
  bool stopping = false;      // after SIGTERM: unready, but still serving
  const Owners* owners = nullptr;
  Instant now{};
  const Endpoints* endpoints = nullptr;         // where Brokers should be
  bool serves_external = false;                 // the second listener is on
  const ExternalAddresses* external = nullptr;  // once its file has been read
};

// All that producers of the Kodo profile count on is there: each of the three Gateways has a Broker behind it, and the
// API server confirms that there are no others.
bool lookup_ready(const View& view);

struct Answer {
  http::Response response;
  std::unique_ptr<http::Rendering> text;  // instead of its body, when it may be long
  Slice shared{};                         // behind its body
};
Answer answer(const http::Request& request, const View& view);
http::Response external_answer(const http::Request& request, const View& view);  // of the second listener

}  // namespace rq::discovery
