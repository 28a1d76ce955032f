"""The one table of differences between this Broker and nsqd 1.3.0, each wanted. Whatever is not here must be the same on both sides.

A difference is a "rule" of this Broker's own, or a "quirk": what nsqd does there is an artefact that no client depends on.
"""
from tests.compat.differential.random_checks import alike, asked_for_the_body, body_too_long, chunks_broken, never_published, no_bad_trailer, one_host, one_length, only_close, outer_size_wrong, topic_paused

# Everywhere: (kind, what, pattern, replacement), applied to every line of both transcripts.
EVERYWHERE = [
    ("rule", "the version names the product", r"1\.3\.0\+rustqueue\.[0-9.]+", "1.3.0"),
    ("rule", "the text form of /stats names its own compiler", r"built w/\S+\)", "built w/X)"),
    ("rule", "keys of this Broker behind nsqd's", r', "(name|mode)": "[^"]*"|, "(memory_depth|timeouts_since_finish|requeues_since_finish|requeuing_seconds|last_finish_ts|unanswered_seconds|node_id|data_format)": [0-9]+|, "blocked_by_ack_window": (true|false)', ""),
    ("rule", "a text beside the code of an error", r', "detail": "[^"]*"', ""),
    ("rule", "empty lists instead of null", r'"(topics|clients|producers)": null', r'"\1": []'),
    ("rule", "an empty list is a list also alone (/config/nsqlookupd_tcp_addresses)", r"^null$", "[]"),
    ("quirk", "cipher suites that nsqd has no name for have one", r'"tls_cipher_suite": "(Unknown [0-9]+|TLS_[A-Z0-9_]+_(256_GCM_SHA384|POLY1305_SHA256))"', "suite"),
    ("rule", "the whole depth counts as that of the backend", r'"backend_depth": [0-9]+|be-depth: [0-9]+ *', "backend"),
]

TOO_LONG = ["error E_INVALID command line too long", "closed"]
NO_JSON = ["error E_BAD_BODY IDENTIFY failed to decode JSON body", "closed"]
HTTP_OK = ["HTTP/1.1 200 OK", "content-type: text/plain; charset=utf-8", "date: now", "OK"]
BAD_REQUEST = ["HTTP/1.1 400 Bad Request", "connection: close", "content-type: text/plain; charset=utf-8", "400 Bad Request"]


def json_answer(status, text):
    return ["HTTP/1.1 " + status, "connection: close", "content-type: application/json; charset=utf-8", "date: now", "x-nsq-content-type: nsq; version=1.0", text]


EMPTY_OK = ["HTTP/1.1 200 OK", "connection: close", "date: now", "x-nsq-content-type: nsq; version=1.0"]
NO_OPTION = json_answer("400 Bad Request", '{"message": "INVALID_OPTION"}')
GRANTED = 'response {"identity":"","identity_url":"","permission_count":1}'
AUTH_FAILED = ["error E_AUTH_FAILED AUTH failed", "closed"]
NOT_ALLOWED = {"PUB": [GRANTED, 'error E_UNAUTHORIZED AUTH failed for PUB on "TOPIC" ""', "closed"], "SUB": [GRANTED, 'error E_UNAUTHORIZED AUTH failed for SUB on "TOPIC" "c"', "closed"]}
ALLOWED = [GRANTED, "response OK", "closed"]


def auth_document(name, kind, what, answers):
    """Both probes of one odd document."""
    return {"auth document: %s: %s" % (name, command): (kind, what, answers[command] if isinstance(answers, dict) else answers) for command in ("PUB", "SUB")}


# What answers here and is 404 in nsqd, by the methods it takes.
OWN_PATHS = {"GET, OPTIONS": ("/lookup", "/topics", "/channels", "/nodes", "/metrics", "/v1/health", "/v1/stats", "/v1/registry", "/v1/registry/head", "/v1/capabilities", "/v1/observe",
                              "/v1/observe/head"),
             "OPTIONS, POST": ("/v1/storage/scrub", "/v1/manage/fences/sync", "/v1/manage/topics/create", "/v1/manage/channels/create"), "GET, OPTIONS, POST": ("/v1/drain",)}

# One probe: name -> (kind, why, what this Broker answers).
PROBES = {
    "line long 1025": ("rule", "command lines end at 1,024 bytes, and that is said", TOO_LONG),
    "line long 16383": ("rule", "the same", TOO_LONG),
    "line long 16384": ("rule", "the same", TOO_LONG),
    "IDENTIFY size most": ("rule", "IDENTIFY takes 1 MiB", ["error E_BAD_BODY IDENTIFY body too big 2147483647 > 1048576", "closed"]),
    "IDENTIFY size over": ("rule", "the same", ["error E_BAD_BODY IDENTIFY body too big 1048577 > 1048576", "closed"]),
    "AUTH size most": ("rule", "AUTH takes 1 MiB", ["error E_BAD_BODY AUTH body too big 2147483647 > 1048576", "closed"]),
    "IDENTIFY nested": ("rule", "JSON of a client nests at most 32 deep", NO_JSON),
    "MPUB count 2": ("rule", "the outer size of an MPUB counts", ["error E_BAD_BODY MPUB message(1) exceeds body size", "closed"]),
    "MPUB outer size too large": ("rule", "the same", ["error E_BAD_BODY MPUB trailing bytes", "closed"]),
    "MPUB outer size too small": ("rule", "the same", ["error E_BAD_BODY MPUB message(1) exceeds body size", "closed"]),
    "MPUB of 65537": ("rule", "at most 65,536 messages in a batch", ["error E_BAD_BODY MPUB invalid message count 65537", "closed"]),
    "mpub: 65537 lines": ("rule", "the same", json_answer("400 Bad Request", '{"message": "E_BAD_BODY"}')),
    "a later Channel": ("rule", "it starts at the bootstrap window, not empty",
                        ["first: response OK", "producer: response OK", "later: response OK", "later: message #1 attempts=1 1", "producer: response OK"]),
    "a consumer leaves with a message in flight": ("rule", "its messages are handed out again at once",
                                                   ["producer: response OK", "response OK", "response OK", "message #1 attempts=1 1", "next: response OK", "next: message #1 attempts=2 1"]),
    "Topic with a Channel emptied while it is paused": ("rule", "what its Channels are owed stays",
        ["response OK", *json_answer("200 OK", "")[:1], "connection: close", "date: now", "x-nsq-content-type: nsq; version=1.0", "producer: response OK"]
        + ["HTTP/1.1 200 OK", "connection: close", "date: now", "x-nsq-content-type: nsq; version=1.0"] * 2 + ["message #1 attempts=1 1"]),
    "Channel emptied while its Topic is paused": ("rule", "everything that was written is finished, also what came since the pause",
        ["response OK", "producer: response OK"] + EMPTY_OK + ["producer: response OK"] + EMPTY_OK * 2 + ["producer: response OK", "message #1 attempts=1 3", "nothing"]),
    "framing: no Host": ("quirk", "a request without Host is served", HTTP_OK),
    "framing: bare line feeds": ("quirk", "lines of a head end with CR LF", BAD_REQUEST),
    "framing: empty line first": ("quirk", "empty lines before a request are skipped (RFC 9112 section 2.2)", HTTP_OK),
    "framing: both lengths": ("rule", "Content-Length beside Transfer-Encoding is refused", BAD_REQUEST),
    "framing: version 2": ("quirk", "only HTTP/1.0 and HTTP/1.1 are HTTP here", BAD_REQUEST),
    "framing: version 1.9": ("quirk", "the same", BAD_REQUEST),
    "framing: space in a header name": ("quirk", "the reason phrase does not say more", BAD_REQUEST),
    "framing: body cut by the end": ("quirk", "the answer says that the connection closes", json_answer("500 Internal Server Error", '{"message": "INTERNAL_ERROR"}')),
    "config: id": ("rule", "the node id is configured, not made of the host name", json_answer("200 OK", "1")),
    "config: tls_min_version": ("rule", "TLS 1.2 at least", json_answer("200 OK", "771")),
    "config: sync_timeout": ("rule", "10 ms in a relaxed mode", json_answer("200 OK", "10000000")),
    "config: https_address": ("rule", "HTTPS has no default address", NO_OPTION),
    **{"config: queue_scan_" + option: ("rule", "timers are punctual, nothing is scanned", NO_OPTION) for option in ("selection_count", "worker_pool_max")},
    **{"own: " + path: ("rule", "an endpoint of this Broker's own", ["HTTP/1.1 200 OK", "allow: " + allow, "connection: close", "date: now"])
       for allow, paths in OWN_PATHS.items() for path in paths},
    "own: /lookup, unknown Topic": ("rule", "the same", json_answer("404 Not Found", '{"message": "TOPIC_NOT_FOUND"}')),
    **{"debug: " + path: ("rule", "profiling of nsqd's own", json_answer("404 Not Found", '{"message": "NOT_FOUND"}')) for path in ("/debug/pprof/", "/debug/freememory", "/debug/setblockrate")},
    "config: log_prefix": ("rule", "log lines have no prefix", NO_OPTION),
    "auth: wrong": ("rule", "401 and 403 of the auth server are a denial, not a failure", ["error E_UNAUTHORIZED AUTH no authorizations found", "closed"]),
    **{server + ": what is asked": ("rule", "the secret is also sent as auth_secret, which auth servers written for RustQueue read", [
        'response {"identity":"GET %s","identity_url":"common_name=,remote_ip=127.0.0.1,secret=echo,tls=false,auth_secret=echo","permission_count":1}' % path,
        "error E_INVALID AUTH already set", "closed"])
       for server, path in (("auth", "/auth"), ("auth over TLS", "/auth"), ("auth at root", "/"), ("auth at check", "/check"), ("auth below a path", "/a/auth"))},
    "auth: identity": ("rule", "`<` needs no escape in JSON", ['response {"identity":"i<d>","identity_url":"http://u","permission_count":2}', "closed"]),
    "auth: first PUB of nothing": ("rule", "authorisation is checked before a body is read", ["error E_AUTH_FIRST AUTH required before PUB", "closed"]),
    "auth: PUB of nothing with publish and no channels": ("rule", "the same", [GRANTED, 'error E_UNAUTHORIZED AUTH failed for PUB on "TOPIC" ""', "closed"]),
    "auth: PUB of nothing with subscribe only": ("rule", "the same", [GRANTED, 'error E_UNAUTHORIZED AUTH failed for PUB on "TOPIC" ""', "closed"]),
    "auth: PUB of nothing with other topic": ("rule", "the same", [GRANTED, 'error E_UNAUTHORIZED AUTH failed for PUB on "TOPIC" ""', "closed"]),
    **auth_document("list twice, then less", "quirk", "a list that comes twice starts anew; nothing of the first is left", NOT_ALLOWED),
    **auth_document("list twice, then null inside", "quirk", "the same", NOT_ALLOWED),
    **auth_document("channels twice, then null behind", "quirk", "the same", ALLOWED),
    **auth_document("permissions twice, then null inside", "quirk", "the same", AUTH_FAILED),
    **auth_document("nested 1000", "rule", "JSON nests at most 32 deep", AUTH_FAILED),
    **auth_document("pattern named short", "rule", "RE2 knows (?P<n>...) only, as Go did when nsqd 1.3.0 came out", AUTH_FAILED),
    **auth_document("pattern nested deeper", "rule", "RE2 has no limit of 1,000 for groups in groups; its automaton is bounded", ALLOWED),
    "tls: garbage instead of a handshake": ("rule", "a failed handshake closes without a frame in clear",
        ['response {"max_rdy_count":2500,"version":"1.3.0","max_msg_timeout":900000,"msg_timeout":60000,"tls_v1":true,"deflate":false,"deflate_level":6,"max_deflate_level":6,"snappy":false,'
         '"sample_rate":0,"auth_required":false,"output_buffer_size":16384,"output_buffer_timeout":250}', "closed"]),
}

# Generated scripts: (kind, what, what was sent, what nsqd answers, what this Broker answers, checks of random_checks), the three as patterns that are searched for in what
# random_checks.Case says; upper and lower case are one. A difference that a row wants ends its script, since the two connections may not be where they were together.
HEAD = r"((?!\r\n\r\n).)*"       # within the head of the request
REFUSED = r"^HTTP/1\.\d (400|417|431|501|505) (?!.*message).*connection: close"
ABOVE_65536 = r"(6553[7-9]|655[4-9]\d|65[6-9]\d\d|6[6-9]\d{3}|[7-9]\d{4}|\d{6,})"
BEYOND_64_BITS = r"(9223372036855|\d{14,})\b"
RANDOM = [
    ("rule", "command lines end at 1,024 bytes, and that is said", r"NOW .*[^\n]{1024}", r"^error E_INVALID invalid command ", r"^error E_INVALID command line too long$"),
    *[("rule", "IDENTIFY and AUTH take 1 MiB", r"NOW .*" + command, r"^error E_BAD_BODY %s (body too big \d+ > (5000|5242880)|failed to read body)$" % command,
       r"^error E_BAD_BODY %s (body too big \d+ > 1048576|failed to read body)$" % command) for command in ("IDENTIFY", "AUTH")],
    ("rule", "at most 65,536 messages in a batch", r"NOW .*MPUB", r"^error E_BAD_MESSAGE MPUB ", r"^error E_BAD_BODY MPUB invalid message count %s$" % ABOVE_65536),
    ("rule", "at most 65,536 messages in a batch", r"NOW http POST /mpub.*\r\n\x00[\x01-\x0f]", r'^HTTP/1\.\d 413 .*"BAD_MESSAGE"', r'^HTTP/1\.\d 413 .*"BAD_BODY"'),
    ("rule", "the outer size of an MPUB counts", r"NOW .*MPUB", r"^(response OK|error E_BAD_MESSAGE MPUB |error E_BAD_BODY MPUB invalid message count -?\d+)",
     r"^error E_BAD_BODY MPUB (message\(\d+\) exceeds body size|trailing bytes|failed to read message count)(\nclosed)?$", outer_size_wrong),
    ("rule", "authorisation is checked before a body is read", r"NOW .*PUB", r"^error E_BAD_MESSAGE D?PUB ", r"^error (E_AUTH_FIRST|E_UNAUTHORIZED) AUTH [^\n]*$"),
    ("rule", "a Topic is created when its first publish commits", r"(PUB |/m?pub\?).*NOW http POST /(topic|channel)/", r"^HTTP/1\.\d (200 |404 .*CHANNEL_NOT_FOUND)",
     r"^HTTP/1\.\d 404 .*TOPIC_NOT_FOUND", never_published),
    ("rule", "a Topic is created when its first publish commits", r"(PUB |/m?pub\?).*NOW (stats|http GET /stats)", r'"channels": \[\], "depth": 0, backend, "message_count": 0,|Topics:\n   \[[^\n]* depth: 0 +backendmsgs: 0 [^\n]*\n\n',
     r'Topics: None|"topics": \[\]', never_published),
    ("quirk", "which of its faults a bad head is told, and that in short", r"NOW http", REFUSED, REFUSED),
    ("rule", "Content-Length beside Transfer-Encoding is refused", r"NOW " + HEAD + "(content-length:" + HEAD + "transfer-encoding:|transfer-encoding:" + HEAD + "content-length:)", r"^HTTP/", REFUSED),
    ("rule", "a paused Topic delivers nothing", r"/topic/pause.*NOW send", r"^(nothing\n)?message ", r"^(nothing)?$", topic_paused),
    ("rule", "a body that is too long is refused before it is read, and ends its connection", r"NOW http [^\n]*(/m?pub\?|PUT /config/)", r"^HTTP/1\.\d 413 .*(TOO_BIG|INVALID_VALUE)",
     r"^HTTP/1\.(1 413 .*connection: close|0 413 (?!.*connection: keep-alive)).*(TOO_BIG|INVALID_VALUE)", alike("\nconnection: (close|keep-alive)")),
    ("quirk", "milliseconds beyond 64 bits of nanoseconds are out of range", r"NOW .*DPUB \S+ " + BEYOND_64_BITS, r"^(response OK|error E_BAD_MESSAGE DPUB |error E_(AUTH_FIRST|UNAUTHORIZED) AUTH )", r"^error E_INVALID DPUB timeout \d+ out of range"),
    ("quirk", "milliseconds beyond 64 bits of nanoseconds are out of range", r"NOW http POST /pub\S*defer=(-|%2d)?((%3)?\d){13}", r"^HTTP/1\.\d 200 ", r"^HTTP/1\.\d 400 .*INVALID_DEFER"),
    ("rule", "a secret is UTF-8", r"NOW .*AUTH.*\xff", r"^error E_AUTH_FAILED AUTH failed$", r"^error E_UNAUTHORIZED AUTH no authorizations found$"),
    ("quirk", "lines of a head end with CR LF", r"NOW http [^\n]*HTTP/1\.[01]\n", r"^HTTP/", REFUSED),
    ("quirk", "only HTTP/1.0 and HTTP/1.1 are HTTP here", r"NOW http [^\r\n]*(?<!HTTP/1\.[01])\r\n", r"^HTTP/", REFUSED),
    ("quirk", "a transfer coding in HTTP/1.0 is refused (RFC 9112 section 6.1)", r"NOW http [^\r\n]*HTTP/1\.0\r" + HEAD + "transfer-encoding", r"^HTTP/", REFUSED),
    ("quirk", "an empty length is none", r"NOW " + HEAD + r"content-length: \r", r"^HTTP/", REFUSED),
    ("quirk", "a body with broken chunks is told also where nothing reads it", r"NOW http", r"^HTTP/",
     r"^HTTP/1\.\d (400 .*connection: close.*INVALID_REQUEST|500 .*connection: close.*INTERNAL_ERROR)", chunks_broken),
    ("quirk", "a body that is too long and has broken chunks is too long", r"NOW http", r"^HTTP/1\.\d 500 .*connection: close.*INTERNAL_ERROR",
     r"^HTTP/1\.\d 413 .*connection: close.*(MSG|BODY)_TOO_BIG", chunks_broken),
    ("quirk", "a body that is too long and no batch is too long", r"NOW http POST /mpub\?\S*binary" + HEAD + "\ntransfer-encoding: chunked", r'^HTTP/1\.\d 413 .*"BAD_(BODY|MESSAGE)"',
     r"^HTTP/1\.\d 413 .*connection: close.*BODY_TOO_BIG", body_too_long),
    ("quirk", "/config/ is known in this spelling only", r"NOW http \S+ \S*/config", r"^HTTP/1\.\d 30[17] ", r"^HTTP/1\.\d 404 .*NOT_FOUND"),
    ("quirk", "a path that cannot be decoded", r"NOW http \S+ [^\s?]*%(?![0-9a-f]{2})\S* HTTP", REFUSED, r"^HTTP/1\.\d 400 .*INVALID_REQUEST"),
    ("quirk", "an empty query is none", r"NOW http \S+ \S+\? HTTP", r"^HTTP/1\.\d 30[17] ", r"^HTTP/1\.\d 30[17] ", alike(r"\?(?=[\n\"])")),
    ("quirk", "every Expect counts, and all of it", r"NOW " + HEAD + r"expect: [^\r]*\r\n( |" + HEAD + "expect:)", r"^HTTP/1\.\d (?!417)", r"^HTTP/1\.\d 417 "),
    ("quirk", "a Connection that is no list", r"NOW " + HEAD + r"connection: [^\r]*\r\n ", r"^HTTP/", REFUSED),
    ("rule", "a length beyond the limit is told at once", r"NOW http PUT /config/" + HEAD + r"content-length: \d{7,}", r"^HTTP/1\.\d 500 .*INTERNAL_ERROR", r"^HTTP/1\.\d 413 .*INVALID_VALUE"),
    ("quirk", "the answer to a body cut by the end says that the connection closes", r"NOW " + HEAD + "content-length", r"^HTTP/1\.\d 500 .*INTERNAL_ERROR", r"^HTTP/1\.\d 500 .*connection: close.*INTERNAL_ERROR",
     alike("\nconnection: close")),
    ("rule", "an ephemeral Channel of a durable Topic starts at the tail", r"/m?pub\?.*/channel/create\S*%23ephemeral.*NOW (stats|http GET /stats)", r"e#ephemeral", r"e#ephemeral",
     alike(r'"channel_name": "e#ephemeral", "depth": \d+, backend, "in_flight_count": 0, "deferred_count": \d+, "message_count": \d+|(?<=\]), "depth": \d+|\[e#ephemeral[^\n]*|(?<=\]) depth: \d+ *(?=backendmsgs)')),
    ("rule", "a body that the route has no use for is not asked for", r"NOW http (?!POST /m?pub\?|PUT /config/)" + HEAD + "expect: 100-continue", r"^HTTP/1\.1 100 Continue", r"^HTTP/1\.\d (?!100)",
     asked_for_the_body),
]

# Generated requests that are served here as if they were not odd: (kind, what, the function of random_checks that makes the request nsqd is sent instead). The answers must then
# be the same.
REPAIRS = [
    ("quirk", "a Host is not looked at", one_host),
    ("quirk", "a list of equal lengths is one length (RFC 9110 section 8.6)", one_length),
    ("quirk", "of close and keep-alive in one head, close holds", only_close),
    ("quirk", "trailers are not looked at", no_bad_trailer),
]
