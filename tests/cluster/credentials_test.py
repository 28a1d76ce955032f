"""Every route and NSQ command of the Broker's sources with each kind of credential, directly and through the proxy.
The routes are also tried with TLS, on the Broker's HTTP port and on the proxy's HTTPS port.

What a route must demand comes from the manual and not from the code, so a route that the manual lacks fails here.
"""
import contextlib, json, re, subprocess

import pytest

from tests.oncall.authority import Authority
from tests.support import ROOT
from tests.support.client import ERROR, OK, RESPONSE, batch, sized
from tests.support.cluster import Cluster
from tests.support.waiting import until

ROUTES_SOURCE = (ROOT / "core/broker/http/http_routes.cc").read_text()
MANUAL = "".join((ROOT / "docs" / page).read_text() for page in ("reference/http-api.md", "contributing/internal-api.md"))
TOKENS_OF = {(method, re.sub(r"\{.*", "", path)): tokens.split(" or ")
             for method, path, tokens in re.findall(r"^\| `([A-Z]+) (/[^`]*)` \| ([a-z ]+) \|", MANUAL, re.M)}
ARGUMENTS = {"/config/": "log_level", "/v1/ws/topics/": "t"}  # Other prefixes take an action.
COMMANDS = set(re.findall(r'name == "([A-Z]+)"', (ROOT / "core/broker/clients/session_commands.cc").read_text()))
GRANTED = {"PUB": b"PUB t\n" + sized(b"m"), "DPUB": b"DPUB t 1\n" + sized(b"m"), "MPUB": b"MPUB t\n" + sized(batch([b"m"])),
           "SUB": b"SUB t c\n"}
OF_SUBSCRIBERS = {"RDY": "RDY 2", "FIN": "FIN {}", "REQ": "REQ {} 0", "REJ": "REJ {} 0", "RET": "RET {} 0",
                  "TOUCH": "TOUCH {}", "CLS": "CLS"}
UPGRADE = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
           "Sec-WebSocket-Key": "MDEyMzQ1Njc4OWFiY2RlZg==", "Sec-WebSocket-Protocol": "rustqueue.live.v1"}
FOR_APPLICATIONS = {"/pub", "/mpub", "/topic/cancel", "/topic/create", "/channel/create", "/v1/receive", "/v1/finish", "/v1/requeue",
                    "/v1/reject", "/v1/extend", "/v1/find", "/ping", "/v1/health", "/v1/dead-letters/list", "/v1/dead-letters/retry",
                    "/v1/dead-letters/discard"}  # The proxy's HTTPS port serves only these.
STRANGERS = (None, "other.secret", "revoked.secret", "right.token")
# Each user's grant, and the values of `channel` with which it may cancel or find. An empty one stands for all Channels.
CANCELLERS = {"one": (("--subscribe", "t/c"), {"c"}), "prefix": (("--subscribe", "t/c*"), {"c", "cc"}),
              "all": (("--subscribe", "t/*"), {"c", "cc", "d", ""}), "producer": (("--publish", "t"), set())}
# Each user's grants, the values of `via` with which it may use the dead letters of t/c, and whether it may retry them.
SUPPORTERS = {"reader": (("--subscribe", "t.c.DLQ/*"), {"", "x", "y"}, False),
              "support": (("--subscribe", "t.c.DLQ/*", "--publish", "t"), {"", "x", "y"}, True),
              "triage": (("--subscribe", "t.c.DLQ/x", "--publish", "t"), {"x"}, True),
              "everything": (("--subscribe", "*/*", "--publish", "*"), set(), True)}  # A prefix matches no dead-letter Topic.


def routes():
    yield from ((method, path) for path, method in re.findall(r'\{"(/[^"]*)", "([A-Z]+)", Route::', ROUTES_SOURCE))
    for prefix in re.findall(r'k\w+Prefix = "(/[^"]*)"', ROUTES_SOURCE):
        yield from [route for route in TOKENS_OF if route[1] == prefix] or [("GET", prefix)]


class Guarded(Cluster):
    """The users `right` and `revoked` have every grant for the Topic t, `other` has those for another Topic, and the CANCELLERS
    have one each."""

    def __init__(self, workspace):
        def new_user(*arguments):
            return subprocess.check_output([workspace.programs / "rustqueuectl", "new-user", *arguments], cwd=workspace.folder, text=True)

        def entry(name, topic, *more):
            return new_user(name, "--publish", topic, "--subscribe", topic + "/*", *more)
        users = entry("right", "t", "--admin") + entry("other", "u")
        users += "".join(new_user(name, *grant) for name, (grant, _) in CANCELLERS.items())
        users += "".join(new_user(name, *grants) for name, (grants, *_) in SUPPORTERS.items())
        security = {name + "_token_file": workspace.file(name + ".token", name + "-password") for name in ("registry", "console")}
        security |= {"users_file": workspace.file("users.toml", users + entry("revoked", "t", "--admin")),
                     "console_management_enabled": True, "console_dead_letters": True}
        ca = Authority(workspace)
        certificate, key = ca.issue("node")
        super().__init__(workspace, {"security": security, "websocket": {"enabled": True}, "queue": {"http_consumers": True},
                                     "security.tls": {"certificate_file": certificate, "private_key_file": key}}, 1)
        [self.broker] = self.brokers
        self.broker.token = self.read("right.token")
        self.broker.post("/v1/manage/fences/sync", {}, self.bearer("console.token"))
        self.add_discovery("--registry-token-file", security["registry_token_file"]).wait_healthy()
        self.proxy_https, self.broker_tls = self.add_https_proxy(certificate, key, ca.file), self.broker.over_tls(ca.file)
        self.opened_before = {(server, name): self.connect(server, "revoked.secret") for server in (self.broker, self.proxy) for name in GRANTED}
        self.broker.post("/topic/create?topic=t", headers=self.bearer("revoked.token"))
        workspace.file("users.toml", users)
        until("the user is revoked", lambda: f"users={2 + len(CANCELLERS) + len(SUPPORTERS)}" in self.broker.output())

    def read(self, name):
        return (self.folder / name).read_text()

    def bearer(self, name):
        return {"Authorization": "Bearer " + self.read(name)} if name else {}

    def connect(self, server, secret):
        client = self.workspace.enter_context(server.connect())
        client.body("IDENTIFY", json.dumps({"feature_negotiation": True, "reject": True}).encode())
        client.features = json.loads(client.frame()[1])
        assert client.features["auth_required"]
        if secret:
            client.body("AUTH", self.read(secret).encode())
            client.admitted = client.frame()[0] == RESPONSE
        return client

    def newest_id(self):
        return json.loads(self.broker.get("/v1/stats")[1])["tail"]

    def state(self):
        def channels(topic):
            return [(name, each["depth"], each["paused"], each["in_flight_count"]) for name, each in topic["channels"].items()]
        return [(name, topic["message_count"], topic["paused"], channels(topic)) for name, topic in self.broker.stats().items()]


@pytest.fixture(scope="module")
def guarded(shared):
    return Guarded(shared)


@pytest.fixture(params=["broker", "proxy"])
def server(request, guarded):
    guarded.broker.post("/topic/delete?topic=t", want=None)
    guarded.broker.create("t", "c")
    guarded.broker.publish("t", ["private"])
    return getattr(guarded, request.param)


def is_refused(client, command):
    with client, contextlib.suppress(EOFError, ConnectionError):
        client.send(command)
        return client.frame()[0] == ERROR
    return True


@pytest.mark.parametrize("server", ["broker", "proxy", "broker_tls", "proxy_https"], indirect=True)
@pytest.mark.parametrize("method, path", list(routes()))
def test_route(guarded, server, method, path):
    tokens, before = TOKENS_OF[method, path], guarded.state()
    target = path + (ARGUMENTS.get(path, "delete") if path.endswith("/") else "") + "?topic=t" + "&channel=c" * ("/topic" not in path)
    if path in ("/topic/cancel", "/v1/find"):
        target += "&id=" + guarded.newest_id()

    def status(credential):
        return server.request(method, target, b"m" if tokens == ["publish"] else None, guarded.bearer(credential))[0]
    if server is guarded.proxy_https and path not in FOR_APPLICATIONS:
        assert {status(each) for each in (None, "right.token", "console.token")} == {404} and guarded.state() == before
        return
    if tokens == ["none"]:
        assert not {status(each) for each in (None, "other.token", "revoked.token", "right.token")} & {401, 403}
        return
    for_users = tokens[0] in ("publish", "admin")
    wanted = {None: 401, "revoked.token": 401, "right.secret": 401, "other.token": 403 if for_users else 401}
    wanted |= {} if for_users else {"right.token": 401}
    assert {each: status(each) for each in wanted} == wanted
    assert guarded.state() == before
    # The routes of NSQ have all their arguments here. Others may complain of a missing one.
    admitted = (200, 400, 413, 415) if path.startswith(("/v1/", "/config/")) else (200,)
    assert status("right.token" if for_users else tokens[0] + ".token") in admitted


def test_a_grant_allows_creating_what_it_names(guarded, server):
    for target in ("/topic/create?topic=u", "/channel/create?topic=u&channel=c"):
        server.post(target, headers=guarded.bearer("other.token"))
    assert b"lacks the grant: admin" in server.post("/topic/delete?topic=u", headers=guarded.bearer("other.token"), want=403)[1]


@pytest.mark.parametrize("user", CANCELLERS)
def test_a_cancel_needs_a_grant_for_each_channel_that_it_changes_or_shows(guarded, server, user):
    guarded.broker.create("t", "cc", "d")
    for channel in ("c", "cc", "d", ""):
        guarded.broker.publish("t", ["m"])
        target, before = f"/topic/cancel?topic=t&id={guarded.newest_id()}" + f"&channel={channel}" * bool(channel), guarded.state()
        allowed = channel in CANCELLERS[user][1]
        answer = server.post(target, headers=guarded.bearer(user + ".token"), want=200 if allowed else 403)[1]
        shown = [each["channel"] for result in json.loads(answer).get("results", []) for each in result["channels"]]
        assert shown == ([] if not allowed else [channel] if channel else ["c", "cc", "d"])
        assert (guarded.state() != before) == allowed


@pytest.mark.parametrize("server", ["broker", "proxy", "proxy_https"], indirect=True)
@pytest.mark.parametrize("user", CANCELLERS)
def test_a_find_needs_a_grant_for_each_channel_that_it_shows(guarded, server, user):
    guarded.broker.create("t", "cc", "d")
    guarded.broker.publish("t", ["private"])
    for channel in ("c", "cc", "d", ""):
        target = f"/v1/find?topic=t&id={guarded.newest_id()}" + f"&channel={channel}" * bool(channel)
        status, answer = server.request("GET", target, None, guarded.bearer(user + ".token"))[:2]
        allowed = channel in CANCELLERS[user][1]
        assert status == (200 if allowed else 403) and b"private" not in answer
        shown = [each["channel"] for each in json.loads(answer).get("channels", [])]
        assert shown == ([] if not allowed else [channel] if channel else ["c", "cc", "d"])


@pytest.mark.parametrize("server", ["broker", "proxy", "proxy_https"], indirect=True)
@pytest.mark.parametrize("via", ["", "x", "y"])
def test_failed_jobs_need_the_grants_for_doing_the_same_by_hand(guarded, server, via):
    names = "?topic=t&channel=c" + f"&via={via}" * bool(via)
    guarded.broker.post("/topic/delete?topic=t.c.DLQ", want=None)
    if via:
        guarded.broker.create("t.c.DLQ", "x", "y")

    def ask(verb, user, more=""):
        status, answer = server.request("POST", f"/v1/dead-letters/{verb}{names}{more}", None, guarded.bearer(user + ".token"))[:2]
        return status, json.loads(answer)

    def newest_letter():
        guarded.broker.publish("t", ["private"])
        total, job = ask("list", "right")[1]["total"], guarded.broker.post("/v1/receive?topic=t&channel=c&max=1")[1]
        guarded.broker.post("/v1/reject?topic=t&channel=c&receipt=" + json.loads(job)["messages"][0]["receipt"], b"a private error")
        return until("it is a dead letter", lambda: ask("list", "right")[1]["jobs"][total:])[0]

    for user, (_, vias, may_publish) in SUPPORTERS.items():
        for verb, allowed in (("retry", via in vias and may_publish), ("discard", via in vias)):
            letter = newest_letter()
            status, page = ask("list", user)
            assert status == (200 if via in vias else 403) and letter.pop("error") == "a private error"
            assert (letter in page.get("jobs", [])) == (via in vias) and "a private error" not in str(page), "only an admin sees errors"
            status, change = ask(verb, user, "&id=" + letter["dead_letter_id"])
            assert (status, change.get("count")) == ((200, 1) if allowed else (403, None)), (user, verb)
            assert (letter["dead_letter_id"] in str(ask("list", "right"))) != allowed
    assert re.search(r'admin_change route="/v1/dead-letters/retry" topic=t channel=c .* status=200 .* user=support', guarded.broker.output())


@pytest.mark.parametrize("verb", ["list", "retry", "discard"])
def test_failed_jobs_are_closed_where_receiving_is(workspace, verb):
    """With only a publish token, its holder may not receive."""
    target, token = f"/v1/dead-letters/{verb}?topic=t&channel=c&id=0001000000000001", workspace.file("publish.token", "password")
    for name, config in {"queue.http_consumers": {"queue": {"http_consumers": False}},
                         "security.users_file": {"queue": {"http_consumers": True}, "security": {"publish_token_file": token}}}.items():
        broker = workspace.broker(config, data=name, name=name).wait_ready()
        assert name.encode() in broker.post(target, headers={"Authorization": "Bearer password"}, want=403)[1]


@pytest.mark.parametrize("server", ["broker", "proxy", "proxy_https"], indirect=True)
def test_a_receive_creates_its_topic_only_with_a_grant_for_its_channel(guarded, server):
    guarded.broker.post("/topic/delete?topic=t")
    target = "/v1/receive?topic=t&channel=d&wait=0"
    for credential, status in ((None, 401), ("revoked.token", 401), ("other.token", 403), ("producer.token", 403), ("one.token", 403)):
        assert server.request("POST", target, None, guarded.bearer(credential))[0] == status
    assert "t" not in guarded.broker.stats()
    server.post(target, headers=guarded.bearer("all.token"), want=204)
    # For a moment, discovery may still list the Channels of the deleted Topic.
    assert [name for name, row in guarded.broker.stats()["t"]["channels"].items() if not row.get("provisional")] == ["d"]


def test_live_feed(guarded):
    guarded.broker.post("/v1/topics/policy?topic=t&create=true&delivery_mode=TTL_DISCARD&message_ttl_seconds=60")
    statuses = [guarded.broker.request("GET", "/v1/ws/topics/t", None, UPGRADE | guarded.bearer(each))[0] for each in (*STRANGERS[1:], "right.secret")]
    assert statuses == [403, 403, 403, 101]


def test_auth(guarded, server):
    assert [guarded.connect(server, each).admitted for each in (*STRANGERS[1:], "right.secret")] == [True, False, False, True]


@pytest.mark.parametrize("name", GRANTED)
def test_command_that_needs_a_grant(guarded, server, name):
    before, earlier = guarded.state(), guarded.opened_before[server, name]
    assert earlier.admitted and is_refused(earlier, GRANTED[name])
    assert all(is_refused(guarded.connect(server, each), GRANTED[name]) for each in STRANGERS)
    assert guarded.state() == before
    with guarded.connect(server, "right.secret") as client:
        client.send(GRANTED[name])
        assert client.frame() == OK


@pytest.mark.parametrize("name", sorted(COMMANDS - {"IDENTIFY", "AUTH", "NOP", *GRANTED}))
def test_command_that_needs_a_subscription(guarded, server, name):
    with guarded.connect(server, "right.secret") as holder:
        holder.subscribe("t", "c", 1)
        line, before = OF_SUBSCRIBERS[name].format(holder.message().id).encode() + b"\n", guarded.state()
        assert all(is_refused(guarded.connect(server, each), line) for each in STRANGERS)
        assert guarded.state() == before
        holder.send(b"RDY 0\n" + line + b"CLS\n" * (name != "CLS"))
        is_offered = name not in ("REJ", "RET") or "reject" in holder.features  # The proxy does not negotiate them.
        assert (holder.frame() == (RESPONSE, b"CLOSE_WAIT")) == is_offered


def test_no_log_or_status_holds_a_secret_or_a_hash(guarded):
    [discovery] = guarded.discoveries
    discovery.request("GET", "/lookup?topic=t", headers=guarded.bearer("right.secret"))
    until("discovery warns", lambda: "secret_in_lookup" in discovery.output())
    shown = "".join(program.output() for program in (guarded.broker, guarded.proxy, discovery))
    for path in ("/stats", "/metrics", "/v1/observe"):
        shown += guarded.broker.request("GET", path, headers=guarded.bearer("console.token"))[1].decode()
    assert not re.search("[0-9a-f]{64}|sha256|-password", shown)
