import { expect, onTestFinished, test, vi } from "vitest";
import { bytes, count, duration, jobTime, latency, moment, p95, rate, short, zone } from "./format";

// CO-40
test("sizes are binary, with a decimal from MiB on", () => {
  expect([0, 1023, 1024, 1048576, 1073741824, 1.5 * 1024 ** 4].map(bytes)).toEqual(["0 B", "1023 B", "1 KiB", "1.0 MiB", "1.0 GiB", "1.5 TiB"]);
});

test("tables have every digit, tiles a short form, rates their unit", () => {
  expect(count("en", 1234567)).toBe("1,234,567");
  expect(short("en", 1234567)).toBe("1.2M");
  expect(short("en", 1397)).toBe("1.3K");
  expect(short("zh", 12345)).toBe("1.2万");
  expect([0, 0.033, 0.25, 1234.5].map((value) => rate("en", value))).toEqual(["0/s", "0.03/s", "0.3/s", "1,235/s"]);
  expect([12, 2500, 20_400, 600_000].map((ms) => jobTime("en", ms))).toEqual(["12 ms", "2.5 sec", "20 sec", "10 min"]);
});

// CO-40
test("the 95th of 100 is the upper bound of its bucket, and the overflow the last bound", () => {
  expect(p95({ buckets: [1, 0, 9], count: 10 })).toBe(500);
  expect(p95({ buckets: [...Array<number>(16).fill(0), 3], count: 3 })).toBe(10_000_000);
  expect(p95({ buckets: [], count: 0 })).toBeNull();
  expect([250, 2500, 2_500_000].map(latency)).toEqual(["250 µs", "2.5 ms", "2.5 s"]);
});

test("a moment of today is a time, another has its date, and a zone decides which day it is", () => {
  const now = Date.UTC(2026, 2, 2, 12);
  expect(moment("en", "utc", Date.UTC(2026, 2, 2, 1, 2, 3), now)).toBe("01:02:03");
  expect(moment("en", "utc", Date.UTC(2026, 2, 1, 23, 59, 59), now)).toBe("2026-03-01 23:59:59");
  expect(moment("en", "relative", now - 90_000, now)).toBe("1 min. ago");
  expect(duration("en", 725)).toBe("12 min");
});

test("zones ahead of UTC, behind it, and with half an hour", () => {
  expect([zone("local", -120), zone("local", 210), zone("local", 0), zone("utc", -120)]).toEqual(["UTC+2", "UTC−3:30", "UTC", "UTC"]);
});

test("local times follow the computer into another zone", () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  const at = Date.UTC(2026, 0, 1, 15);
  const later = Date.UTC(2026, 0, 1, 17);
  vi.stubEnv("TZ", "America/New_York");
  expect(moment("en", "local", at, later)).toBe("10:00:00");
  vi.stubEnv("TZ", "Asia/Shanghai");
  expect(moment("en", "local", at, later)).toBe("2026-01-01 23:00:00");
});
