import { expect, test } from "vitest";
import { Refused } from "../data/http";
import { access, ending, Session, type Status } from "./session";

const locked: Status = { enabled: true, unlocked: false, expires_at_ms: null, csrf_token: null, confirmation: "sales/shop", user: "ann", may_unlock: true };
const open: Status = { ...locked, unlocked: true, expires_at_ms: 1_000_000, csrf_token: "c" };

/** A Console that answers in turn. */
function scene(...answers: unknown[]) {
  const asked: [string, object, Record<string, string>][] = [];
  const next = () => {
    const answer = answers.shift();
    return answer instanceof Error ? Promise.reject(answer) : Promise.resolve(answer);
  };
  const post = (address: string, body: object, headers: Record<string, string>) => {
    asked.push([address, body, headers]);
    return next();
  };
  return { asked, session: new Session({ get: next, post }) };
}

test("who may change something right now", () => {
  expect(access(null, 0)).toBe("unknown");
  expect(access({ ...locked, enabled: false }, 0)).toBe("absent");
  expect(access({ ...open, may_unlock: false }, 0)).toBe("reader");
  expect(access(locked, 0)).toBe("locked");
  expect([access(open, 999_999), access(open, 1_000_000)]).toEqual(["open", "locked"]);
});

test("the last two minutes are said", () => {
  expect([ending(open, 879_999), ending(open, 880_000), ending(open, 1_000_000), ending(locked, 0)]).toEqual([null, 120_000, null, null]);
});

test("unlocking keeps what the answer leaves out, and each request after it has the token", async () => {
  const { asked, session } = scene(locked, { enabled: true, unlocked: true, expires_at_ms: 9, csrf_token: "secret" }, { impact: {} });
  await session.load(new AbortController().signal);
  await session.unlock("sales/shop");
  expect(session.status).toEqual({ ...locked, unlocked: true, expires_at_ms: 9, csrf_token: "secret" });
  await session.ask("preview", { kind: "topic" });
  expect(asked).toEqual([
    ["api/v1/management/unlock", { confirmation: "sales/shop" }, {}],
    ["api/v1/management/preview", { kind: "topic" }, { "X-RustQueue-CSRF": "secret" }],
  ]);
});

test("whom the Console has forgotten is locked here as well, and may lock again", async () => {
  const forgotten = new Refused(401, "E_MANAGEMENT_LOCKED", "locked");
  const { session } = scene(open, forgotten, locked, forgotten, locked);
  await session.load(new AbortController().signal);
  await expect(session.ask("apply", {})).rejects.toBe(forgotten);
  expect(session.status).toEqual(locked);
  await session.lock();
});

test("after an unlock in another tab, a request goes on in that tab's session", async () => {
  const { asked, session } = scene(open, new Refused(401, "E_MANAGEMENT_LOCKED", "locked"), { ...open, csrf_token: "other" }, { total: 1 });
  await session.load(new AbortController().signal);
  await expect(session.ask("preview", {})).resolves.toEqual({ total: 1 });
  expect(asked.map(([, , headers]) => headers["X-RustQueue-CSRF"])).toEqual(["c", "other"]);
});

test("a proxy's gateway error is no refusal, but the Console's own 503 is", () => {
  const responses = [[0, ""], [502, ""], [504, "GATEWAY_TIMEOUT"], [503, "E_BUSY"], [401, ""]] as const;
  expect(responses.map(([status, code]) => new Refused(status, code, "").isUnanswered)).toEqual([true, true, true, false, false]);
});

test("a lock that did not arrive is an error, and the page stays unlocked", async () => {
  const { session } = scene(open, new Refused(502, "", "HTTP 502"));
  await session.load(new AbortController().signal);
  await expect(session.lock()).rejects.toThrow("HTTP 502");
  expect(session.status).toEqual(open);
});
