"""CPU of the Broker for one request over HTTP, beside another build: both run at once, with ten Channels, and are asked in turn on one connection each."""
import argparse, contextlib, http.client, sys, tempfile

from tests.bench import host, run

REQUESTS = [("POST", "/pub?topic=bench", b"x" * 1024), ("GET", "/stats", None), ("GET", "/stats?format=json", None)]


def cost(server, count, method, path, body):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", server.http, timeout=60)) as connection:
        before = host.cpu_us(server.process.pid)
        for _ in range(count):
            connection.request(method, path, body)
            answer = connection.getresponse()
            text = answer.read()
            if answer.status != 200:
                sys.exit(f"Error: {path}: {answer.status} {text!r}")
        return (host.cpu_us(server.process.pid) - before) / count


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", default=str(run.ROOT / "build" / "release" / "bin" / "rustqueued"))
    parser.add_argument("--baseline", required=True)
    parser.add_argument("--rounds", type=int, default=9)
    parser.add_argument("--count", type=int, default=2000, help="requests of a round")
    args = parser.parse_args()
    run.OUT.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=run.OUT) as directory, contextlib.ExitStack() as stack:
        servers, rows = [], []
        for kind in ("rustqueued", "baseline"):
            servers.append(run.Process(kind, args, f"{directory}/{kind}"))
            stack.callback(servers[-1].stop)
            servers[-1].create([f"c{number}" for number in range(10)])
        for request in REQUESTS:
            pairs = [[cost(server, args.count, *request) for server in servers] for _ in range(args.rounds)]
            rows.append([request[1], *(run.spread(side, 1) for side in zip(*pairs, strict=True)), run.spread([ours / theirs for ours, theirs in pairs], 2)])
    print(run.lines(["request", "CPU us", "baseline", "ratio"], rows))


if __name__ == "__main__":
    main()
