import { expect, test } from "vitest";
import { en } from "./en";
import { manage } from "./manage.en";
import { say, type Key } from "./text";
import { zh } from "./zh";

const holes = (text: string) => (text.match(/\{\w+\}/g) ?? []).sort();

test("both languages say something for each text, with the same values in it", () => {
  for (const key of Object.keys(en) as Key[]) {
    expect(zh[key].trim(), key).not.toBe("");
    expect(holes(zh[key]), key).toEqual(holes(en[key]));
  }
});

test("no text is hidden behind another one of its name", () => {
  expect(en).toMatchObject(manage);
});

test("one of something has its singular", () => {
  expect(["1", "0", "1,001", "at least 1"].map((count) => say("en", "deadLettersOf", { count }))).toEqual(["1 dead letter", "0 dead letters", "1,001 dead letters", "at least 1 dead letter"]);
});

test("values stand where the text wants them", () => {
  expect(say("en", "matches", { count: "12", all: "4,031" })).toBe("12 of 4,031 Topics");
});

test("no label calls a number of connections clients", () => {
  expect([say("en", "connected"), say("en", "connectionList"), say("zh", "connected")]).toEqual(["Connections", "Connections", "连接数"]);
  expect(Object.values<string>(en).filter((text) => /^Clients$|\} clients/.test(text))).toEqual([]);
});
