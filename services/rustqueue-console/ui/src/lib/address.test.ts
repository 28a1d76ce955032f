import { expect, test } from "vitest";
import { format, isUniqueId, parse } from "./address";

test("an unknown or empty address is the overview", () => {
  for (const hash of ["", "#", "#nowhere", "#/?q=a"]) expect(parse(hash).page).toBe("overview");
});

test("what is shown comes back from its address, whatever the names are", () => {
  const query = { q: "a b&c", sort: "-waiting", topic: "x#ephemeral", channel: "ü?=" };
  expect(parse(format("topics", query))).toEqual({ page: "topics", query });
});

test("a unique ID comes back from its address with its spaces and signs", () => {
  const query = { topic: "emails", unique_id: ` <b>"Zoë" + 1 & #2?%41 ` };
  expect(parse(format("find", query))).toEqual({ page: "find", query });
});

test("a unique ID has 1 to 128 bytes without control characters", () => {
  expect([" ", "é".repeat(64), "", "é".repeat(65), "a\tb"].map(isUniqueId)).toEqual([true, true, false, false, false]);
});

test("empty values and keys of nobody are left out", () => {
  expect(format("topics", { q: "", page: "2" })).toBe("#topics?page=2");
  expect(parse("#topics?token=secret&q=").query).toEqual({});
});
