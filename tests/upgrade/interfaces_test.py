"""Every flag, variable, configuration key, route, JSON key, metric, chart value and CRD field of the previous release still exists."""
import json, re, urllib.error, urllib.request

from tests.support import PREVIOUS_RELEASE, ROOT
from tests.support.cluster import Discovery, Proxy
from tests.support.web import answers
from tests.upgrade.versions import nothing_lost, old_file, output, shape, start

PROGRAMS = ("rustqueued", "rustqueue-discovery", "rustqueue-proxy", "rustqueue-console", "rustqueue-operator", "rustqueuectl")
NSQ_ROUTES = ("/ping", "/info", "/lookup?topic=t", "/topics", "/channels?topic=t", "/nodes", "/metrics", "/v1/health")
BROKER_ROUTES = (*NSQ_ROUTES, "/stats?format=json", "/v1/stats", "/v1/drain", "/v1/registry", "/v1/registry/head", "/v1/capabilities", "/v1/observe",
                 "/v1/observe/head", "/config/nsqlookupd_tcp_addresses")


def help_words(program, *command):
    """The flags, variables and subcommands that the help shows, down through the subcommands."""
    text = output(program, *command, "--help")
    if "--help-all" in text:
        text = output(program, *command, "--help-all")
    names = [name for option in re.findall(r"^  (-[\w-]+(?:, ?-[\w-]+)*)", text, re.M) for name in re.split(", ?", option)]
    words = {(*command, word) for word in names + re.findall(r"(?:Env:|\(default: (?=RUSTQUEUE_))(\w+)", text)}
    listed = re.findall(r"^  ([a-z][a-z-]*) ", "".join(re.findall(r"^(?!Examples|Options|Positionals)[A-Z].*:\n((?:  .*\n)*)", text, re.M)), re.M)
    return words.union(*(help_words(program, *command, name) for name in listed if len(command) < 2))


def test_flags(versions):
    for program in PROGRAMS:
        nothing_lost(help_words(versions.old / program), help_words(versions.new / program), "flags of " + program)


def test_configuration(versions, workspace):
    example = old_file("rustqueued.example.toml")
    (workspace.folder / "old.toml").write_text(example)
    output(versions.new / "rustqueued", "--check-config", "--config", workspace.folder / "old.toml")
    keys = lambda text: re.findall(r"^#? ?(\w+) = ", text, re.M)
    nothing_lost(keys(example), keys((ROOT / "rustqueued.example.toml").read_text()), "configuration keys")


def facts(port, route):
    try:
        response = urllib.request.build_opener(urllib.request.ProxyHandler({})).open("http://127.0.0.1:%d%s" % (port, route), timeout=30)
    except urllib.error.HTTPError as error:
        response = error
    text, found = response.read().decode(), {"status %d" % response.status}
    if route == "/metrics":
        found |= set(re.findall(r"^# TYPE (.*)", text, re.M))
        found |= {name + " " + label for name, labels in re.findall(r"^(\w+)\{(.*)\}", text, re.M) for label in re.findall(r'(\w+)="', labels)}
    elif text.startswith(("{", "[")):
        found |= shape(json.loads(text))
    return {route + " " + fact for fact in found}


def answers_of(programs, workspace):
    found = set()

    def add(name, server, routes):
        found.update(name + " " + fact for route in routes for fact in facts(server.http, route))

    with workspace:
        broker = start(workspace, programs / "rustqueued")
        consumer = workspace.enter_context(broker.connect())
        consumer.subscribe("t", "c", 1)
        broker.publish("t", ["one", "two"])
        consumer.message()
        add("Broker", broker, BROKER_ROUTES)
        discovery = workspace.enter_context(Discovery(programs, workspace.folder, "discovery", broker.address))
        lookup = "/lookup?topic=t"
        discovery.wait_until("knows the Topic", lambda: answers(discovery.address, lookup) and discovery.listed(lookup))
        add("discovery", discovery, (*NSQ_ROUTES, "/v1/brokers", "/v1/publishers", "/v1/publishers/head"))
        proxy = workspace.enter_context(Proxy(programs, workspace.folder, [discovery])).wait_healthy()
        add("proxy", proxy, ("/ping", "/v1/health", "/metrics", "/info", "/stats?format=json"))
    return found


def test_routes_and_metrics(versions, workspace):
    unread = {"Broker /v1/registry .channel_pauses bool"}  # No program of the previous release reads it, and no page names it.
    nothing_lost(answers_of(versions.old, workspace.part("old")) - unread, answers_of(versions.new, workspace.part("new")), "answers")


def fields(schema, path=""):
    """Each field of a JSON schema with each type that it accepts, and each value that an enumeration allows."""
    types = schema["type"] if isinstance(schema.get("type"), list) else [schema.get("type")]
    found = {*("%s %s" % (path, each) for each in types), *("%s = %s" % (path, value) for value in schema.get("enum", ()))}
    children = {**schema.get("properties", {}), **({"[]": schema["items"]} if "items" in schema else {})}
    return found.union(*(fields(child, path + "." + name) for name, child in children.items()))


def test_chart(versions, workspace):
    import yaml  # Only the environment of scripts/upgrade has it.
    names = output("git", "-C", ROOT, "ls-tree", "-r", "--name-only", PREVIOUS_RELEASE, "helm/rustqueue/crds").split()
    for name in names:
        schema = lambda text: yaml.safe_load(text)["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
        nothing_lost(fields(schema(old_file(name))), fields(schema((ROOT / name).read_text())), "fields of " + name)
    name = "helm/rustqueue/values.schema.json"
    nothing_lost(fields(json.loads(old_file(name))), fields(json.loads((ROOT / name).read_text())), "chart values")
    (workspace.folder / "values.yaml").write_text(old_file("helm/rustqueue/values.yaml"))
    output("helm", "template", "rustqueue", ROOT / "helm/rustqueue", "--values", workspace.folder / "values.yaml")
