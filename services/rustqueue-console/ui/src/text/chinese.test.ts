// Holds the Chinese texts against the Console's sources, so that it also covers what no test in a browser provokes.
import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { reported } from "./reported";
import { known } from "./text";
import { chineseWarning } from "./topicsFile";
import { zh } from "./zh";

const CORE = new URL("../../../../../core/", import.meta.url);
const source = (name: string) => readFileSync(new URL(name, CORE), "utf8");
const all = (text: string, pattern: RegExp) => [...text.matchAll(pattern)].map((match) => match[1] ?? "");
const diagnoses = readdirSync(new URL("diagnosis", CORE)).map((name) => source(`diagnosis/${name}`)).join("");

const NAMES = /^(Topic|Channel|Broker|Console|Kubernetes|Operator|Pod|Host|English|fsync|nsqlookupd|[KMG]iB|[A-Z]+)$/;
/** Values, commands, flags, keys and paths are no words. */
const english = (text: string) => all(text.replace(/\{.*?\}|`.*?`|--[a-z-]+|[\w./]*[_./][\w./]+/g, " "), /([A-Za-z]{2,})/g).filter((word) => !NAMES.test(word));

test("the page's Chinese texts have no English word but the product's names", () => {
  expect(Object.values(zh).flatMap(english)).toEqual([]);
});

test("nor have the diagnoses", () => {
  const wordings = all(diagnoses, /\bsay\(\s*(?:"[^"]*"\s*)+,\s*((?:"[^"]*"\s*)+)/g);
  expect(wordings.length).toBeGreaterThan(60);
  expect(wordings.flatMap(english)).toEqual([]);
});

test("every diagnosis has a title", () => {
  const codes = all(diagnoses, /(?<!reason == )"([a-z]+_[a-z_]+)"/g);
  expect(codes).toContain("owner_unread");
  expect(codes.filter((code) => !known(`anomaly_${code}`))).toEqual([]);
});

test("every phase of the operator has a translation", () => {
  const phases = all(source("api/phase.cc"), /"([A-Z]\w+)"/g);
  expect(phases).toContain("RolloutPaused");
  expect(phases.filter((phase) => reported("zh", phase) === phase)).toEqual([]);
});

test("an error keeps the clauses that have no translation", () => {
  expect(reported("zh", "b:4151: it refuses the Console's token (HTTP 401)")).toBe("b:4151: 它拒绝了 Console 的令牌 (HTTP 401)");
  expect([reported("zh", "constructor"), reported("en", "timed out")]).toEqual(["constructor", "timed out"]);
});

test("every warning about the topics file has a translation", () => {
  const warnings = [
    ...all(source("declared/document.cc"), /\bwarn\([^"\n]*"([^"]{9,})"/g),
    ...all(source("broker/node/topics_file.cc"), /(?:doubt_ = .* \+ |warnings\.begin\(\),\s*fmt::format\()"([^"]+)"/g),
  ].map((warning) => warning.replaceAll("{}", "3"));
  expect(warnings.length).toBeGreaterThan(4);
  expect(warnings.flatMap((warning) => english(chineseWarning(warning) ?? warning))).toEqual(["overflow"]);
  expect(chineseWarning("something new")).toBeNull();
});
