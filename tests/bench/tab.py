"""One tab of a headless Chromium, driven over the DevTools pipe with nothing switched on.

Playwright always records the network, and for that the page's own thread copies and decodes each answer: with a large one that task is longer than any of the page.
"""
import contextlib, json, os, signal, subprocess, tempfile, time


@contextlib.contextmanager
def opened(width, height):
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as profile:
        flags = ["--disable-background-networking", "--disable-gpu", "--disable-dev-shm-usage", "--remote-debugging-pipe", "--accept-lang=en-US", "--user-data-dir=" + profile]
        flags += ["--no-sandbox"] if os.geteuid() == 0 else []      # it has none for root
        # It reads descriptor 3 and writes 4.
        with subprocess.Popen(["sh", "-c", 'exec "$@" 3<&0 4>&1 >/dev/null 2>&1', "sh", "chromium-headless-shell", *flags], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              process_group=0) as browser:
            try:
                yield Tab(browser, width, height)
            finally:
                os.killpg(browser.pid, signal.SIGKILL)     # The command is a shell script that starts the browser.


class Tab:
    def __init__(self, browser, width, height):
        self.browser, self.session, self.unread, self.events = browser, {}, b"", []
        target = self.ask("Target.createTarget", url="about:blank")
        self.session = self.ask("Target.attachToTarget", flatten=True, **target)
        self.ask("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)

    def read(self):
        while b"\0" not in self.unread:
            more = self.browser.stdout.read1(1 << 20)
            if not more:
                raise RuntimeError("the browser has ended")
            self.unread += more
        text, _, self.unread = self.unread.partition(b"\0")
        message = json.loads(text)
        if message.get("method") == "Tracing.dataCollected":
            self.events += message["params"]["value"]
        return message

    def ask(self, method, **params):
        self.browser.stdin.write(json.dumps({"id": 1, "method": method, "params": params, **self.session}).encode() + b"\0")
        self.browser.stdin.flush()
        while "id" not in (answer := self.read()):
            pass
        if "error" in answer or "exceptionDetails" in answer["result"]:
            raise RuntimeError("%s: %s" % (method, answer))
        return answer["result"]

    def value(self, expression):
        return self.ask("Runtime.evaluate", expression=expression, returnByValue=True)["result"].get("value")

    def until(self, expression, seconds=120):
        end = time.monotonic() + seconds
        while not self.value("Boolean(%s)" % expression):
            if time.monotonic() > end:
                raise TimeoutError(expression)
            time.sleep(0.02)

    def mouse(self, what, x, y, **more):
        self.ask("Input.dispatchMouseEvent", type=what, x=x, y=y, **more)

    def click(self, element, times=1):
        """`element` is an expression."""
        x, y = self.value("(e => (e.scrollIntoView({block: 'center'}), e = e.getBoundingClientRect(), [e.x + e.width / 2, e.y + e.height / 2]))(%s)" % element)
        for what in ("mousePressed", "mouseReleased"):
            self.mouse(what, x, y, button="left", clickCount=times)

    def press(self, **key):
        for what in ("keyDown", "keyUp"):
            self.ask("Input.dispatchKeyEvent", type=what, **key)

    def trace(self):
        self.events = []
        self.ask("Tracing.start", traceConfig={"includedCategories": ["toplevel"]})

    def tasks(self):
        """Of the page's thread since trace(): (ms by the clock, ms of CPU time) each."""
        self.ask("Tracing.end")
        while self.read().get("method") != "Tracing.tracingComplete":
            pass
        main = {(e["pid"], e["tid"]) for e in self.events if e["name"] == "thread_name" and e["args"]["name"] == "CrRendererMain"}
        return [(e["dur"] / 1000, e["tdur"] / 1000) for e in self.events if "tdur" in e and (e["pid"], e["tid"]) in main]
