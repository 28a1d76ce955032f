import { expect, test } from "vitest";
import { Poller } from "./poller";

/** A poller whose requests are answered by hand, and whose time is moved by hand. */
function scene() {
  const asked: { answer: (value: unknown) => void; refuse: (reason: Error) => void; signal: AbortSignal }[] = [];
  let timer: { run: () => void; ms: number } | null = null;
  const ports = {
    ask: (signal: AbortSignal) => new Promise<unknown>((answer, refuse) => asked.push({ answer, refuse, signal })),
    later: (run: () => void, ms: number) => {
      const mine = { run, ms };
      timer = mine;
      return () => {
        if (timer === mine) timer = null;
      };
    },
  };
  const poller = new Poller<number>(ports, (answer, before) => (answer as number) + (before ?? 0));
  const settle = () => new Promise((done) => setImmediate(done));
  const wait = () => timer;
  return { asked, poller, settle, wait };
}

// CO-34
test("a slow request is the only one, and the next comes one interval after its answer", async () => {
  const { asked, poller, settle, wait } = scene();
  poller.start(2);
  poller.refresh();
  expect(asked).toHaveLength(1);
  expect(wait()).toBeNull();
  asked[0]?.answer(7);
  await settle();
  expect(poller.state).toEqual({ data: 7, error: null, busy: false });
  expect(wait()?.ms).toBe(2000);
  wait()?.run();
  expect(asked).toHaveLength(2);
});

// CO-35
test("a request that was given up changes nothing, whether it then succeeds or fails", async () => {
  for (const late of [0, 1]) {
    const { asked, poller, settle } = scene();
    poller.start(2);
    poller.stop();
    expect(asked[0]?.signal.aborted).toBe(true);
    poller.start(2);
    if (late === 0) asked[0]?.answer(7);
    else asked[0]?.refuse(new Error("503"));
    await settle();
    expect(poller.state).toEqual({ data: null, error: null, busy: true });
    asked[1]?.answer(1);
    await settle();
    expect(poller.state.data).toBe(1);
  }
});

// CO-36
test("after a failure the data stays, and the error until the next success", async () => {
  const { asked, poller, settle, wait } = scene();
  poller.start(2);
  asked[0]?.answer(7);
  await settle();
  wait()?.run();
  asked[1]?.refuse(new Error("HTTP 502"));
  await settle();
  expect(poller.state).toEqual({ data: 7, error: "HTTP 502", busy: false });
  wait()?.run();
  expect(poller.state.error).toBe("HTTP 502");
  asked[2]?.answer(1);
  await settle();
  expect(poller.state).toEqual({ data: 8, error: null, busy: false });
});

test("paused, it asks only when it is told to", async () => {
  const { asked, poller, settle, wait } = scene();
  poller.start(2);
  poller.pace(null);
  asked[0]?.answer(7);
  await settle();
  expect(wait()).toBeNull();
  poller.refresh();
  expect(asked).toHaveLength(2);
});

test("after a rest it goes on at its last pace, and paused it keeps what it has", async () => {
  const { asked, poller, settle, wait } = scene();
  poller.start(2);
  asked[0]?.answer(7);
  await settle();
  poller.pace(30);
  poller.stop();
  poller.start();
  asked[1]?.answer(1);
  await settle();
  expect(wait()?.ms).toBe(30_000);
  poller.pace(null);
  poller.stop();
  poller.start();
  expect(asked).toHaveLength(2);
  expect(poller.state).toEqual({ data: 8, error: null, busy: false });
});
