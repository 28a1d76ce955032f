"""The Console over many Brokers, and its page in a browser that scrolls and searches.

    python3 -m tests.bench.console --programs build/release/bin [--page build/ui] [--brokers 500] [--topics 10000] [--seconds 60]

One process here answers for all Brokers, with what a real one said of itself. Each Topic is on three of them and has two Channels; figures move all the time. Prints CPU and memory of the Console, and of the
page the time until its first rows stand there, the bytes that came, and the longest task while somebody scrolls, types and sorts, and while all Topics come anew.
"""
import argparse, asyncio, contextlib, json, multiprocessing, os, resource, statistics, tempfile, time, urllib.request

from tests.bench import discovery, tab
from tests.support import ROOT
from tests.support.broker import Broker
from tests.support.ports import free_port, release

OWNERS = 3
FIELD = "document.querySelector('.finder input')"
HEADINGS = "document.querySelectorAll('.table__sort')"
BYTES = "[...performance.getEntriesByType('navigation'), ...performance.getEntriesByType('resource')].reduce((sum, e) => sum + e.transferSize, 0)"


def observed(programs):
    """What a Broker with one Topic and two Channels says of itself: its head, and all of it."""
    with tempfile.TemporaryDirectory() as folder:
        server = Broker(os.path.join(programs, "rustqueued"), os.path.join(folder, "data"))
        try:
            server.wait_ready()
            server.post("/topic/create?topic=t")
            for channel in ("archive", "billing"):
                server.post("/channel/create?topic=t&channel=" + channel)
            return [json.load(urllib.request.urlopen("http://127.0.0.1:%d/v1/observe%s" % (server.http, part), timeout=10)) for part in ("/head", "")]
        finally:
            server.kill()


def serve(count, port, topics, head, whole, ready):
    names = discovery.names(topics)
    row = whole["queue"]["topics"][0]

    def answer(number, wants_head):
        at, now = time.monotonic(), int(time.time() * 1000)
        own = {"collected_at_ms": now, "node": dict(head["node"], id=number + 1, address=discovery.address(number)),
               "runtime": dict(head["runtime"], publish_messages=int(at * 100), delivered_messages=int(at * 90), finished_messages=int(at * 90))}
        if wants_head:
            return discovery.compact({**head, **own})
        rows = [{**row, "name": names[i], "published_count": int(at) + i, "message_count": i, "channels": [{**c, "depth": (i + int(at)) % 5000, "message_count": i} for c in row["channels"]]}
                for i in range(topics) if (number - i) % count < OWNERS]
        return discovery.compact({**whole, **own, "catalog_collected_at_ms": now, "queue": {**whole["queue"], "topics": rows}})

    async def converse(number, reader, writer):
        try:
            while True:
                body = answer(number, (await reader.readuntil(b"\r\n\r\n")).startswith(b"GET /v1/observe/head "))
                writer.write(b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n" % len(body) + body)
                await writer.drain()
        except (asyncio.IncompleteReadError, ConnectionError):
            writer.close()

    async def main():
        for number in range(count):
            await asyncio.start_server(lambda r, w, n=number: converse(n, r, w), discovery.address(number), port)
        ready.set()
        await asyncio.Event().wait()

    asyncio.run(main())


@contextlib.contextmanager
def longest_task(page, doing):
    """By the clock, and by CPU time, which other work on the machine changes less. From a trace: a page itself is told only of tasks above 50 ms."""
    page.trace()
    yield
    time.sleep(0.2)
    clock, cpu = zip(*page.tasks())
    print("longest task while %s: %d ms, by CPU time %d ms" % (doing, max(clock), max(cpu)), flush=True)


def visit_page(page, url, topics):
    shown = []
    for visit in range(4):
        began = time.monotonic()
        page.ask("Page.navigate", url=url + "?visit=%d#topics" % visit)
        page.until("location.search === '?visit=%d' && document.querySelector('tbody th a')?.offsetHeight" % visit)
        shown.append(time.monotonic() - began)
        if visit < 2:
            print("%s visit: rows of %d Topics after %.2f s, %d KiB transferred" % ("first" if visit == 0 else "second", topics, shown[-1], page.value(BYTES) / 1024), flush=True)
    print("with a warm cache: rows after %.2f s (median of 3)" % statistics.median(shown[1:]))


def use_page(page):
    with longest_task(page, "scrolling"):
        page.mouse("mouseMoved", 700, 600)
        for _ in range(100):
            page.mouse("mouseWheel", 700, 600, deltaX=0, deltaY=600)
            time.sleep(0.05)
        page.until("scrollY > 0")
    with longest_task(page, "typing"):
        for text in ("topic-09", "events 77", "nothing like it", ""):
            page.click(FIELD, times=3)
            page.press(key="Backspace", windowsVirtualKeyCode=8)
            for letter in text:
                time.sleep(0.08)
                page.press(key=letter, text=letter)
            page.until("%s.value === '%s'" % (FIELD, text))
        page.until(HEADINGS + ".length")
    with longest_task(page, "sorting"):
        for nth in range(page.value(HEADINGS + ".length")):
            page.click("%s[%d]" % (HEADINGS, nth))
            page.until("%s[%d].closest('th').ariaSort !== 'none'" % (HEADINGS, nth))
    with longest_task(page, "all Topics come anew"):
        # The page asks with the stamp of the Topics that it has.
        page.value("performance.clearResourceTimings()")
        page.until("new Set(performance.getEntriesByType('resource').map(e => e.name).filter(name => name.includes('catalog='))).size > 1")


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n", 1)[0])
    parser.add_argument("--programs", default=str(ROOT / "build" / "release" / "bin"))
    parser.add_argument("--page", default=str(ROOT / "build" / "ui"))
    parser.add_argument("--brokers", type=int, default=500)
    parser.add_argument("--topics", type=int, default=10000)
    parser.add_argument("--seconds", type=int, default=60)
    args = parser.parse_args()
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    head, whole = observed(args.programs)
    port, broker_port = free_port(), free_port()
    release(port, broker_port)
    ready = multiprocessing.Event()
    crowd = multiprocessing.Process(target=serve, args=(args.brokers, broker_port, args.topics, head, whole, ready), daemon=True)
    crowd.start()
    ready.wait()
    console = None
    try:
        brokers = ",".join("%s:%d" % (discovery.address(n), broker_port) for n in range(args.brokers))
        console = discovery.Asked("rustqueue-console", port, [os.path.join(args.programs, "rustqueue-console"), "--brokers", brokers, "--address", "127.0.0.1:%d" % port, "--static-dir", args.page])
        discovery.until("the Console answers", lambda: discovery.reachable(port))
        took = discovery.until("the first round", lambda: b" 200 " in console.get("/readyz").split(b"\r\n", 1)[0])
        before = console.cpu()
        time.sleep(args.seconds)
        print("%d Brokers, %d Topics: first round after %.1f s, then %.1f %% of a core and %d MiB" %
              (args.brokers, args.topics, took, (console.cpu() - before) / args.seconds * 100, console.memory()), flush=True)
        with tab.opened(1440, 900) as page:
            visit_page(page, "http://127.0.0.1:%d/" % port, args.topics)
            use_page(page)
        print("with a page open: %d MiB" % console.memory())
    finally:
        if console is not None:
            console.end()
        crowd.kill()


if __name__ == "__main__":
    main()
