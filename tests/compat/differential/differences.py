"""The one table of differences between this Broker and nsqd 1.3.0, each wanted. Whatever is not here must be the same on both sides.

What nsqd accepts is accepted here. The kind of an entry says why it stays:

    answer     Both accept, or both refuse. Only the form of the answer differs.
    more       This Broker accepts or offers more.
    bound      A bound on resources forbids it.
    statement  It follows from the product's contract: one log for all Channels, the bootstrap window and the unrouted boundary.
    absent     It asks about a part of nsqd that has no counterpart.
    unsafe     The input is damaged. Guessing as nsqd does would run a body as commands, or act on what was never said.
"""
import re

from tests.compat.differential.random_checks import alike, asked_for_the_body, body_too_long, chunks_broken, never_published, no_bad_trailer, one_host, one_length, only_close, outer_size_wrong, topic_paused


def in_hexadecimal(name):
    """Where nsqd writes \\a, \\b, \\f, \\v or \\u00NN, this Broker writes \\xNN. A transcript has each backslash twice."""
    codes = {"a": "07", "b": "08", "v": "0b", "f": "0c"}
    return re.sub(r"\\{4}|\\{2}(?:([abvf])|u00(..))", lambda m: r"\\x" + (m[2] or codes[m[1]]) if m.lastindex else m[0], name[0])


# Everywhere: (kind, what, pattern, replacement), applied to every line of both transcripts.
EVERYWHERE = [
    ("answer", "the version names the product", r"1\.3\.0\+rustqueue\.[0-9.]+", "1.3.0"),
    ("answer", "the text form of /stats names its own compiler", r"built w/\S+\)", "built w/X)"),
    ("more", "keys of this Broker behind nsqd's", r', "(name|mode)": "[^"]*"|, "(memory_depth|timeouts_since_finish|requeues_since_finish|requeuing_seconds|last_finish_ts|unready_seconds|ready_seconds|last_finish_seconds|last_receive_seconds|lost_consumers|first_lost_seconds|last_lost_seconds|unanswered_seconds|node_id|data_format|committing_bytes)": [0-9]+|, "blocked_by_ack_window": (true|false)|, "outcomes": \{[^}]*\}', ""),
    ("answer", "a text beside the code of an error", r', "detail": "[^"]*"', ""),
    ("answer", "an error that nsqd does not have names its sizes", r"(MPUB (?:trailing bytes|message\(\d+\) exceeds body size|invalid message count \d+))(?:: body size \d+ > \d+ used| \d+| > 65536)$", r"\1"),
    ("answer", "some unprintable characters of a refused name have another escape", r' name ".*" is not valid', in_hexadecimal),
    ("answer", "empty lists instead of null", r'"(topics|clients|producers)": null', r'"\1": []'),
    ("answer", "an empty list is a list also alone (/config/nsqlookupd_tcp_addresses)", r"^null$", "[]"),
    ("answer", "cipher suites that nsqd has no name for have one", r'"tls_cipher_suite": "(Unknown [0-9]+|TLS_[A-Z0-9_]+_(256_GCM_SHA384|POLY1305_SHA256))"', "suite"),
    ("answer", "the whole depth counts as that of the backend", r'"backend_depth": [0-9]+|be-depth: [0-9]+ *', "backend"),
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
    "line long 1025": ("bound", "command lines end at 1,024 bytes, and that is said", TOO_LONG),
    "line long 16383": ("bound", "the same", TOO_LONG),
    "line long 16384": ("bound", "the same", TOO_LONG),
    "IDENTIFY size most": ("bound", "IDENTIFY takes 1 MiB", ["error E_BAD_BODY IDENTIFY body too big 2147483647 > 1048576", "closed"]),
    "IDENTIFY size over": ("bound", "the same", ["error E_BAD_BODY IDENTIFY body too big 1048577 > 1048576", "closed"]),
    "AUTH size most": ("bound", "AUTH takes 1 MiB", ["error E_BAD_BODY AUTH body too big 2147483647 > 1048576", "closed"]),
    "IDENTIFY nested": ("bound", "JSON of a client nests at most 32 deep", NO_JSON),
    "MPUB outer size too large": ("unsafe", "an MPUB announces no more than its messages take", ["error E_BAD_BODY MPUB trailing bytes", "closed"]),
    "MPUB outer size below its bodies": ("bound", "the bodies of an MPUB fit its announced size, for which memory is reserved",
                                         ["error E_BAD_BODY MPUB message(1) exceeds body size", "closed"]),
    "MPUB of 65537": ("bound", "at most 65,536 messages in a batch", ["error E_BAD_BODY MPUB invalid message count 65537", "closed"]),
    "mpub: 65537 lines": ("bound", "the same", json_answer("400 Bad Request", '{"message": "E_BAD_BODY"}')),
    "mpub: defer bad": ("unsafe", "a batch can be delayed, so its delay is checked", json_answer("400 Bad Request", '{"message": "INVALID_DEFER"}')),
    **{route + ": delay": ("unsafe", "a message must not run early because its delay was misspelt", json_answer("400 Bad Request", '{"message": "E_BAD_ARGUMENT"}'))
       for route in ("pub", "mpub")},
    "a later Channel": ("statement", "it starts at the bootstrap window, not empty",
                        ["first: response OK", "producer: response OK", "later: response OK", "later: message #1 attempts=1 1", "producer: response OK"]),
    "a consumer leaves with a message in flight": ("more", "its messages are handed out again at once",
                                                   ["producer: response OK", "response OK", "response OK", "message #1 attempts=1 1", "next: response OK", "next: message #1 attempts=2 1"]),
    "Topic with a Channel emptied while it is paused": ("statement", "what its Channels are owed stays",
        ["response OK", *json_answer("200 OK", "")[:1], "connection: close", "date: now", "x-nsq-content-type: nsq; version=1.0", "producer: response OK"]
        + ["HTTP/1.1 200 OK", "connection: close", "date: now", "x-nsq-content-type: nsq; version=1.0"] * 2 + ["message #1 attempts=1 1"]),
    "Channel emptied while its Topic is paused": ("statement", "everything that was written is finished, also what came since the pause",
        ["response OK", "producer: response OK"] + EMPTY_OK + ["producer: response OK"] + EMPTY_OK * 2 + ["producer: response OK", "message #1 attempts=1 3", "nothing"]),
    "framing: no Host": ("more", "a request without Host is served", HTTP_OK),
    "framing: empty line first": ("more", "empty lines before a request are skipped (RFC 9112 section 2.2)", HTTP_OK),
    "framing: both lengths": ("answer", "a request with two framings ends its connection (RFC 9112 section 6.1)", [HTTP_OK[0], "connection: close", *HTTP_OK[1:3], EMPTY_OK[-1], "OK"]),
    "framing: version 2": ("answer", "another major version gets 400 instead of 505", BAD_REQUEST),
    "framing: space in a header name": ("answer", "the reason phrase does not say more", BAD_REQUEST),
    "framing: body cut by the end": ("answer", "the answer says that the connection closes", json_answer("500 Internal Server Error", '{"message": "INTERNAL_ERROR"}')),
    "config: id": ("answer", "the node id is configured, not made of the host name", json_answer("200 OK", "1")),
    "config: tls_min_version": ("answer", "TLS 1.2 at least", json_answer("200 OK", "771")),
    "config: sync_timeout": ("answer", "10 ms in a relaxed mode", json_answer("200 OK", "10000000")),
    "config: https_address": ("absent", "HTTPS has no default address", NO_OPTION),
    **{"config: queue_scan_" + option: ("absent", "timers are punctual, nothing is scanned", NO_OPTION) for option in ("selection_count", "worker_pool_max")},
    **{"own: " + path: ("more", "an endpoint of this Broker's own", ["HTTP/1.1 200 OK", "allow: " + allow, "connection: close", "date: now"])
       for allow, paths in OWN_PATHS.items() for path in paths},
    "own: /lookup, unknown Topic": ("more", "the same", json_answer("404 Not Found", '{"message": "TOPIC_NOT_FOUND"}')),
    **{"debug: " + path: ("absent", "profiling of nsqd's own", json_answer("404 Not Found", '{"message": "NOT_FOUND"}')) for path in ("/debug/pprof/", "/debug/freememory", "/debug/setblockrate")},
    "config: log_prefix": ("absent", "log lines have no prefix", NO_OPTION),
    "auth: wrong": ("answer", "401 and 403 of the auth server are a denial, not a failure", ["error E_UNAUTHORIZED AUTH no authorizations found", "closed"]),
    **{server + ": what is asked": ("answer", "the secret is also sent as auth_secret, which auth servers written for RustQueue read", [
        'response {"identity":"GET %s","identity_url":"common_name=,remote_ip=127.0.0.1,secret=echo,tls=false,auth_secret=echo","permission_count":1}' % path,
        "error E_INVALID AUTH already set", "closed"])
       for server, path in (("auth", "/auth"), ("auth over TLS", "/auth"), ("auth at root", "/"), ("auth at check", "/check"), ("auth below a path", "/a/auth"))},
    "auth: identity": ("answer", "`<` needs no escape in JSON", ['response {"identity":"i<d>","identity_url":"http://u","permission_count":2}', "closed"]),
    "auth: first PUB of nothing": ("answer", "authorisation is checked before a body is read", ["error E_AUTH_FIRST AUTH required before PUB", "closed"]),
    "auth: PUB of nothing with publish and no channels": ("answer", "the same", [GRANTED, 'error E_UNAUTHORIZED AUTH failed for PUB on "TOPIC" ""', "closed"]),
    "auth: PUB of nothing with subscribe only": ("answer", "the same", [GRANTED, 'error E_UNAUTHORIZED AUTH failed for PUB on "TOPIC" ""', "closed"]),
    "auth: PUB of nothing with other topic": ("answer", "the same", [GRANTED, 'error E_UNAUTHORIZED AUTH failed for PUB on "TOPIC" ""', "closed"]),
    **auth_document("list twice, then less", "unsafe", "a list that comes twice starts anew; nothing of the first is left", NOT_ALLOWED),
    **auth_document("list twice, then null inside", "unsafe", "the same", NOT_ALLOWED),
    **auth_document("channels twice, then null behind", "more", "the same", ALLOWED),
    **auth_document("permissions twice, then null inside", "unsafe", "the same", AUTH_FAILED),
    **auth_document("keys with long s", "absent", "only the ASCII letters of a key have a case", ["error E_UNAUTHORIZED AUTH no authorizations found", "closed"]),
    **auth_document("nested 1000", "bound", "JSON nests at most 32 deep", AUTH_FAILED),
    **auth_document("pattern named short", "absent", "RE2 knows (?P<n>...) only, as Go did when nsqd 1.3.0 came out", AUTH_FAILED),
    **auth_document("pattern nested deeper", "more", "RE2 has no limit of 1,000 for groups in groups; its automaton is bounded", ALLOWED),
    "tls: garbage instead of a handshake": ("answer", "a failed handshake closes without a frame in clear",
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
    ("bound", "command lines end at 1,024 bytes, and that is said", r"NOW .*[^\n]{1024}", r"^error E_INVALID invalid command ", r"^error E_INVALID command line too long$"),
    *[("bound", "IDENTIFY and AUTH take 1 MiB", r"NOW .*" + command, r"^error E_BAD_BODY %s (body too big \d+ > (5000|5242880)|failed to read body)$" % command,
       r"^error E_BAD_BODY %s (body too big \d+ > 1048576|failed to read body)$" % command) for command in ("IDENTIFY", "AUTH")],
    ("bound", "at most 65,536 messages in a batch", r"NOW .*MPUB", r"^error E_BAD_MESSAGE MPUB ", r"^error E_BAD_BODY MPUB invalid message count %s$" % ABOVE_65536),
    ("bound", "at most 65,536 messages in a batch", r"NOW http POST /mpub.*\r\n\x00[\x01-\x0f]", r'^HTTP/1\.\d 413 .*"BAD_MESSAGE"', r'^HTTP/1\.\d 413 .*"BAD_BODY"'),
    *[(kind, what, r"NOW .*MPUB", r"^(response OK|error E_BAD_MESSAGE MPUB )", r"^error E_BAD_BODY MPUB %s(\nclosed)?$" % ours, outer_size_wrong) for kind, what, ours in (
        ("unsafe", "an MPUB announces no more than its messages take", "trailing bytes"),
        ("bound", "the bodies of an MPUB fit its announced size, for which memory is reserved", r"message\(\d+\) exceeds body size"))],
    ("answer", "authorisation is checked before a body is read", r"NOW .*PUB", r"^error E_BAD_MESSAGE D?PUB ", r"^error (E_AUTH_FIRST|E_UNAUTHORIZED) AUTH [^\n]*$"),
    ("bound", "a refused publish takes none of the bounded Topics", r"(PUB |/m?pub\?).*NOW http POST /(topic|channel)/", r"^HTTP/1\.\d (200 |404 .*CHANNEL_NOT_FOUND)",
     r"^HTTP/1\.\d 404 .*TOPIC_NOT_FOUND", never_published),
    ("bound", "a refused publish takes none of the bounded Topics", r"(PUB |/m?pub\?).*NOW (stats|http GET /stats)", r'"channels": \[\], "depth": 0, backend, "message_count": 0,|Topics:\n   \[[^\n]* depth: 0 +backendmsgs: 0 [^\n]*\n\n',
     r'Topics: None|"topics": \[\]', never_published),
    ("answer", "which of its faults a bad head is told, and that in short", r"NOW http", REFUSED, REFUSED),
    ("answer", "a request with two framings ends its connection (RFC 9112 section 6.1)",
     r"NOW (?=" + HEAD + "transfer-encoding:)" + HEAD + r"(content-length:|HTTP/1\.0\r?\n)", r"^HTTP/", r"^HTTP/1\.(1 .*connection: close|0 (?!.*connection: keep-alive))",
     alike("\nconnection: (close|keep-alive)")),
    ("statement", "a paused Topic delivers nothing", r"/topic/pause.*NOW send", r"^(nothing\n)?message ", r"^(nothing)?$", topic_paused),
    ("answer", "a body that is too long is refused before it is read, and ends its connection", r"NOW http [^\n]*(/m?pub\?|PUT /config/)", r"^HTTP/1\.\d 413 .*(TOO_BIG|INVALID_VALUE)",
     r"^HTTP/1\.(1 413 .*connection: close|0 413 (?!.*connection: keep-alive)).*(TOO_BIG|INVALID_VALUE)", alike("\nconnection: (close|keep-alive)")),
    ("bound", "milliseconds beyond 64 bits of nanoseconds are out of range", r"NOW .*DPUB \S+ " + BEYOND_64_BITS, r"^(response OK|error E_BAD_MESSAGE DPUB |error E_(AUTH_FIRST|UNAUTHORIZED) AUTH )", r"^error E_INVALID DPUB timeout \d+ out of range"),
    ("bound", "milliseconds beyond 64 bits of nanoseconds are out of range", r"NOW http POST /pub\S*defer=(-|%2d)?((%3)?\d){13}", r"^HTTP/1\.\d 200 ", r"^HTTP/1\.\d 400 .*INVALID_DEFER"),
    ("unsafe", "a body with broken chunks is told also where nothing reads it", r"NOW http", r"^HTTP/",
     r"^HTTP/1\.\d (400 .*connection: close.*INVALID_REQUEST|500 .*connection: close.*INTERNAL_ERROR)", chunks_broken),
    ("answer", "a body that is too long and has broken chunks is too long", r"NOW http", r"^HTTP/1\.\d 500 .*connection: close.*INTERNAL_ERROR",
     r"^HTTP/1\.\d 413 .*connection: close.*(MSG|BODY)_TOO_BIG", chunks_broken),
    ("answer", "a body that is too long and no batch is too long", r"NOW http POST /mpub\?\S*binary" + HEAD + "\ntransfer-encoding: chunked", r'^HTTP/1\.\d 413 .*"BAD_(BODY|MESSAGE)"',
     r"^HTTP/1\.\d 413 .*connection: close.*BODY_TOO_BIG", body_too_long),
    ("answer", "a path that cannot be decoded", r"NOW http \S+ [^\s?]*%(?![0-9a-f]{2})\S* HTTP", REFUSED, r"^HTTP/1\.\d 400 .*INVALID_REQUEST"),
    ("answer", "an empty query is none", r"NOW http \S+ \S+\? HTTP", r"^HTTP/1\.\d 30[17] ", r"^HTTP/1\.\d 30[17] ", alike(r"\?(?=[\n\"])")),
    ("answer", "a length beyond the limit is told at once", r"NOW http PUT /config/" + HEAD + r"content-length: \d{7,}", r"^HTTP/1\.\d 500 .*INTERNAL_ERROR", r"^HTTP/1\.\d 413 .*INVALID_VALUE"),
    ("answer", "the answer to a body cut by the end says that the connection closes", r"NOW " + HEAD + "content-length", r"^HTTP/1\.\d 500 .*INTERNAL_ERROR", r"^HTTP/1\.\d 500 .*connection: close.*INTERNAL_ERROR",
     alike("\nconnection: close")),
    ("statement", "an ephemeral Channel of a durable Topic starts at the tail", r"/m?pub\?.*/channel/create\S*%23ephemeral.*NOW (stats|http GET /stats)", r"e#ephemeral", r"e#ephemeral",
     alike(r'"channel_name": "e#ephemeral", "depth": \d+, backend, "in_flight_count": 0, "deferred_count": \d+, "message_count": \d+|(?<=\]), "depth": \d+|\[e#ephemeral[^\n]*|(?<=\]) depth: \d+ *(?=backendmsgs)')),
    ("answer", "a body that the route has no use for is not asked for", r"NOW http (?!POST /m?pub\?|PUT /config/)" + HEAD + "expect: 100-continue", r"^HTTP/1\.1 100 Continue", r"^HTTP/1\.\d (?!100)",
     asked_for_the_body),
]

# Generated requests that are served here as if they were not odd: (kind, what, the function of random_checks that makes the request nsqd is sent instead). The answers must then
# be the same.
REPAIRS = [
    ("more", "a Host is not looked at", one_host),
    ("more", "a list of equal lengths is one length (RFC 9110 section 8.6)", one_length),
    ("answer", "of close and keep-alive in one head, close holds", only_close),
    ("more", "trailers are not looked at", no_bad_trailer),
]
