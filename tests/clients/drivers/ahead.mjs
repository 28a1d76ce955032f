// Checks the TypeScript library against ../ahead_cases.txt.
import assert from 'node:assert';
import { readFileSync } from 'node:fs';

import { Ahead } from '../../../clients/typescript/src/ahead.js';

let ahead;
let now = 0;

const steps = {
  worker: ({ slots, size }) => (ahead = new Ahead(slots, size)),
  call({ ms }) {
    ahead.begin('call', now);
    ahead.end('call', (now += ms));
  },
  block: () => ahead.begin({}, now),
  pass: ({ ms }) => (now += ms),
  receive({ n = 0, bytes = 0, retried = 0, backlog = 0, forbids = 0, free = 0, ahead: isAhead = 0 }) {
    const job = (_, index) => ({ delivery: { attempts: index < retried ? 2 : 1, body: 'x'.repeat(bytes) } });
    const arrival = { held: Array.from({ length: n }, job), supply: { forbidsAhead: forbids > 0, backlog }, ahead: isAhead > 0, at: now };
    const { kept, unwanted } = ahead.admit(arrival, free);
    ahead.add(kept.map((one) => [one]), arrival);
    return unwanted.length;
  },
  start: () => ahead.take(),
  count: ({ free = 0 }) => ahead.count(free, now),
  overdue: () => ahead.takeOverdue(now).length,
  stop: () => ahead.takeOverdue(Infinity).length,
};

for (const [index, line] of readFileSync(new URL('../ahead_cases.txt', import.meta.url), 'utf8').split('\n').entries()) {
  const [words, expected] = line.split('#')[0].split('->');
  if (!words) continue;
  const [verb, ...pairs] = words.trim().split(' ');
  const step = Object.fromEntries(pairs.map((pair) => pair.split('=')).map(([name, value]) => [name, Number(value)]));
  const result = Array.from({ length: step.times ?? 1 }, () => steps[verb](step)).at(-1);
  assert(!expected || result === Number(expected), `line ${index + 1}: ${line}, but it's ${result}`);
}
