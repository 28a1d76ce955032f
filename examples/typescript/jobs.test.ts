// Runs the service's jobs against a real Broker.
import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import test, { type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Permanent, RetryAfter } from 'rustqueue';
import { startBroker } from 'rustqueue/testing';

import { defineJobs, type Steps } from './jobs.ts';

async function start(t: TestContext, steps: Partial<Steps>) {
  const { client, stop } = await startBroker({ topicsFile: `${import.meta.dirname}/topics.toml` });
  const [db, done] = [new DatabaseSync(':memory:'), new AbortController()];
  const jobs = defineJobs(client, db, { report: async () => {}, ...steps } as Steps);
  const running = jobs.run(done.signal);
  t.after(async () => {
    done.abort();
    await running.finally(stop);
  });
  return { ...jobs, client, db };
}

async function until(holds: () => unknown): Promise<void> {
  for (const end = Date.now() + 60_000; !(await holds()); await sleep(20)) assert(Date.now() < end, `never: ${holds}`);
}

test('an export waits for its failed part, and is joined once', async (t) => {
  const [written, joined] = [new Set<number>(), [] as number[]];
  let isBroken = true;
  const { exports, client } = await start(t, {
    async writePart({ index }) {
      if (index === 7 && isBroken) throw new Permanent('the bucket is gone');
      written.add(index);
    },
    joinParts: async () => void joined.push(written.size),
  });
  const failed = async () => (await exports.parts.failed({ channel: 'worker' })).jobs;
  await Promise.all([exports.start({ id: 'march', parts: 50 }), exports.start({ id: 'march', parts: 50 })]);
  await until(async () => exports.progress('march') === 49 && (await failed()).length > 0);
  const jobs = await failed();
  assert.deepEqual([jobs.map(({ data, error }) => [data?.index, error]), joined], [[[7, 'the bucket is gone']], []]);

  isBroken = false;
  await exports.parts.retry(jobs, { channel: 'worker' });
  await until(() => joined.length > 0);
  const repeat = await exports.parts.publish({ id: 'march', parts: 50, index: 3 }); // as after a worker's crash
  await until(async () => (await exports.parts.details(repeat, { channel: 'worker' }))?.state === 'finished');
  const last = await client.publishJson('exports.joins', { id: 'last', parts: 0 });
  await until(async () => (await client.details('exports.joins', last, { channel: 'worker' }))?.state === 'finished');
  assert.deepEqual([exports.progress('march'), joined], [50, [50, 50]], 'one join for march, and one for the marker');
});

test('the last part still starts the join if its first try to publish that fails', async (t) => {
  let joins = 0;
  const { exports, client } = await start(t, { writePart: async () => {}, joinParts: async () => void joins++ });
  t.mock.method(client, 'publishJson').mock.mockImplementationOnce(() => Promise.reject(new RetryAfter(0)));
  await exports.start({ id: 'april', parts: 3 });
  await until(() => joins === 1);
});

test('a repeated webhook is pushed once, in order, and a throttled shop holds up no other', async (t) => {
  const pushed: string[] = [];
  let refusals = 4; // More than its three deliveries.
  const jobs = await start(t, {
    async push({ event }) {
      const isThrottled = event === 'a1' && (refusals-- > 0 || !pushed.includes('b1'));
      if (isThrottled) return new Response(null, { status: 429, headers: { 'Retry-After': '0' } });
      pushed.push(event);
      return new Response();
    },
  });
  for (const event of ['a1', 'a2', 'a1', 'b1', 'b1', 'a3']) await jobs.onWebhook({ shop: event.slice(0, 1), event });
  await until(() => pushed.includes('a3'));
  assert.deepEqual(pushed, ['b1', 'a1', 'a2', 'a3']);
});

test('support finds a failed update and retries it', async (t) => {
  let [status, pushes] = [500, 0];
  const jobs = await start(t, { push: async () => (pushes++, new Response(null, { status })) });
  const id = await jobs.onWebhook({ shop: 'a', event: 'a1' });
  await until(async () => (await jobs.failedUpdates()).total === 1);
  const [job] = (await jobs.failedUpdates()).jobs;
  assert.deepEqual([job?.id, job?.data?.event, job?.attempts, job?.error], [id, 'a1', 3, 'Error: HTTP 500']);
  status = 200;
  assert.equal(await jobs.retryUpdate(id), 1);
  await until(() => pushes === 4);
});

test('changes are debounced, and a checkout drops the reminder', async (t) => {
  const ran: string[] = [];
  const jobs = await start(t, { reindex: async (shop) => void ran.push(shop), remind: async (cart) => void ran.push(cart) });
  const earlier = [await jobs.onProductChange('shop'), await jobs.onCartChange('left'), await jobs.onCartChange('paid')];
  await Promise.all([jobs.onProductChange('shop', 10), jobs.onCartChange('left', 10), jobs.onCheckout('paid')]);
  await until(() => ran.length === 2);
  assert.deepEqual(ran.toSorted(), ['left', 'shop']);
  for (const [index, id] of earlier.entries()) {
    const details = await jobs.client.details(index ? 'later.reminders' : 'later.reindexes', id, { channel: 'worker' });
    assert.equal(details?.state, 'cancelled');
  }
  assert.deepEqual(jobs.db.prepare("SELECT name FROM sqlite_schema WHERE type = 'table'").all().map(({ name }) => name), ['export_parts']);
});
