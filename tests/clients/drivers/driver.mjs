// Drives the TypeScript library, as ../README.md describes.
import { createHash } from 'node:crypto';
import { existsSync, writeSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

import { Client, Permanent, QueueError, RetryAfter } from '../../../clients/typescript/src/index.js';

const emit = (fields) => writeSync(1, `${JSON.stringify(fields)}\n`);
const milliseconds = (seconds) => (seconds === undefined ? undefined : 1000 * seconds);

function note(event, job, more) {
  const { id, topic, attempts } = job;
  emit({ event, name: job.text().split(' ')[0], id, topic, attempts, time: Date.now() / 1000, ...more });
}

function script(job) {
  let words = job.text().split(' ').slice(1);
  if (words[0] === 'once') words = job.attempts === 1 ? words.slice(1) : [];
  const escapes = words[0] === 'all';
  const [action, argument] = words.slice(escapes ? 1 : 0);
  return { action, argument, escapes };
}

async function handle(job, batch = 1) {
  note('start', job, { batch, seconds_left: (job.deadline - Date.now()) / 1000 });
  const { action, argument } = script(job);
  const end = action === 'sleep' ? performance.now() + 1000 * argument : 0;
  try {
    while (performance.now() < end || (action === 'await' && !existsSync(argument))) {
      await sleep(20, undefined, { signal: job.signal });
    }
  } catch (error) {
    note('cancelled', job);
    throw error;
  }
  if (action === 'hang') await sleep(1e9);
  if (action === 'block') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1000 * argument);
  if (action === 'fail') throw new Error('the job asked to fail: é');
  if (action === 'permanent') throw new Permanent('the job is hopeless');
  if (action === 'mixed') throw new AggregateError([new Permanent('the job is hopeless'), new Error('no database')], 'the commit failed');
  if (action === 'retry') throw new RetryAfter(1000 * argument);
  if (action === 'json') job.json();
  if (action === 'crash') throw Object.assign(Object.create(null), { what: 'the job crashed' });
  if (action === 'die') process.kill(process.pid, 'SIGKILL');
  if (action === 'exit') throw undefined;
  note('done', job);
}

async function handleBatch(jobs) {
  const failures = new Map();
  for (const job of jobs) {
    const { action, escapes } = script(job);
    try {
      await handle(job, jobs.length);
      failures.set(job.id, job.attempts === 1 ? undefined : null);
    } catch (error) {
      if (escapes) throw error;
      failures.set(job.id, error);
    }
    if (action === 'stranger') failures.set('no such ID', new Error('who?'));
  }
  return failures;
}

function work(queue, { topics, channel, concurrency, timeout, grace, size, handler }) {
  const options = { topics, channel, concurrency, timeoutMs: milliseconds(timeout), graceMs: milliseconds(grace) };
  const handlers = {
    script: size === undefined ? (job) => handle(job) : handleBatch,
    generator: function* () {},
    'async generator': async function* () {},
    'returns generator': () => handlers.generator(),
    'returns async generator': async () => handlers['async generator'](),
    empty: () => {},
    digest: (job) => emit({ event: 'done', name: createHash('sha256').update(job.body).digest('hex'), id: job.id }),
  };
  if (size !== undefined) return queue.batchWorker({ ...options, size }, handlers[handler]).run();
  return queue.worker(options, handlers[handler]).run();
}

function call(queue, { op, topic, bodies = [], delay, value, id, channel }) {
  const buffers = bodies.map((body) => Buffer.from(body, 'base64'));
  if (op === 'publish') return queue.publish(topic, buffers[0], { delayMs: milliseconds(delay) });
  if (op === 'publish_at_once') return Promise.all(buffers.map((body) => queue.publish(topic, body)));
  if (op === 'publish_misspelled') return queue.publish(topic, buffers[0], { delay }).catch(String);
  if (op === 'publish_many_delayed') return queue.publishMany(topic, buffers, { delayMs: delay }).catch(String);
  if (op === 'run_misspelled') return queue.worker({ topics: topic, channel }, handle).run({ abort: true }).catch(String);
  if (op === 'publish_quoted') return queue.publish(topic, buffers[0], { delayMs: String(delay) });
  if (op === 'publish_json') return queue.publishJson(topic, value);
  if (op === 'publish_many') return queue.publishMany(topic, buffers);
  return queue.cancel(topic, id, { channel });
}

async function main(mode, options) {
  const { url, token, ca_file: caFile, patience } = options;
  const queue = new Client({ url, token, caFile, timeoutMs: milliseconds(patience) });
  if (mode === 'work') return work(queue, options);
  for await (const line of createInterface({ input: process.stdin })) {
    try {
      emit({ event: 'result', value: await call(queue, JSON.parse(line)) });
    } catch (error) {
      if (!(error instanceof QueueError)) throw error;
      emit({ event: 'result', error: error.message, status: error.status ?? 0, code: error.code, value: error.ids ?? [] });
    }
  }
}

try {
  await main(process.argv[2], JSON.parse(process.argv[3]));
} catch (error) {
  console.error(`fatal: ${error.message}`);
  process.exit(1);
}
// Only a hung handler may keep the process alive, so the tests of a clean exit show that the library doesn't.
if (process.env.DRIVER_EXITS) process.exit(0);
