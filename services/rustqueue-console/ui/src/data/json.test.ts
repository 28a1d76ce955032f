import { expect, onTestFinished, test, vi } from "vitest";
import { parseInPieces } from "./json";

const parse = (text: string, pieceBytes: number, rest = () => Promise.resolve()) => parseInPieces(new Blob([text]).stream(), rest, pieceBytes);
const tricky = { 'a"[': "],[", none: [], topics: [{ name: '订单\\"}],', channels: [{ n: [1, 2] }, {}] }, "\\", [[3], 4], null, -1.5], inner: { list: [0, 1] }, last: [0] };

test("wherever it is cut, a document is read as JSON.parse reads it", async () => {
  for (const text of [JSON.stringify(tricky), JSON.stringify(tricky, null, 1), "[[1],[2]]", "{}", '"[1]"']) {
    for (let size = 1; size <= text.length; size++) expect(await parse(text, size)).toEqual(JSON.parse(text));
  }
});

test("what is broken off or malformed is refused", async () => {
  const whole = JSON.stringify(tricky);
  const beginnings = Array.from(whole, (_, length) => whole.slice(0, length));
  for (const text of [...beginnings, '{"a":[1,]}', '{"a":[ ,1]}', '{"a":[1,2}}', '{"a":[1][2]}', '{"a":[1]}x']) await expect(parse(text, 1), text).rejects.toThrow(SyntaxError);
});

test("no more than a piece and an item of a long list is parsed between two rests", async () => {
  const parsed = vi.spyOn(JSON, "parse");
  onTestFinished(() => parsed.mockRestore());
  const sizes: number[] = [];
  await parse(JSON.stringify({ topics: Array<string>(100).fill("1234567") }), 100, () => {
    sizes.push(parsed.mock.calls.reduce((sum, [text]) => sum + text.length, 0));
    parsed.mockClear();
    return Promise.resolve();
  });
  expect(sizes).toHaveLength(11);
  expect(Math.max(...sizes)).toBeLessThanOrEqual(110);
  expect(parsed.mock.calls).toEqual([['{"topics":[0]}']]);
});

test("it goes on by itself after a rest", async () => {
  const large = { topics: Array<string>(20).fill("x".repeat(100_000)) };
  expect(await parseInPieces(new Blob([JSON.stringify(large)]).stream())).toEqual(large);
});
