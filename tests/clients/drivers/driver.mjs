// Drives the TypeScript library, as ../README.md describes.
import { AsyncLocalStorage } from 'node:async_hooks';
import { createHash } from 'node:crypto';
import { getEventListeners } from 'node:events';
import { existsSync, writeSync } from 'node:fs';
import { createServer } from 'node:http';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

import { Client, Permanent, QueueError, RetryAfter, Snooze } from '../../../clients/typescript/src/index.js';

const tenant = new AsyncLocalStorage();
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
  note('start', job, {
    batch,
    seconds_left: (job.deadline - Date.now()) / 1000,
    key: job.key ?? null,
    traceparent: job.traceparent ?? null,
    published_at: job.publishedAt / 1000,
    last_attempt: job.lastAttempt,
    tenant: tenant.getStore() ?? null,
  });
  tenant.enterWith(job.id);
  const { action, argument } = script(job);
  if (action === 'freeze') process.kill(process.pid, 'SIGSTOP');
  const end = action === 'sleep' ? performance.now() + 1000 * argument : 0;
  try {
    while (performance.now() < end || (['await', 'obey', 'freeze'].includes(action) && !existsSync(argument))) {
      await sleep(20, undefined, { signal: job.signal });
    }
  } catch (error) {
    note('cancelled', job);
    if (action === 'obey') return;
    throw error;
  }
  if (action === 'hang') await sleep(1e9);
  if (action === 'block') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1000 * argument);
  if (action === 'fail') throw new Error('the job asked to fail: é');
  if (action === 'permanent') throw new Permanent('the job is hopeless');
  if (action === 'mixed') throw new AggregateError([new Permanent('the job is hopeless'), new Error('no database')], 'the commit failed');
  if (action === 'retry') throw new RetryAfter(1000 * argument);
  if (action === 'caused') throw new RetryAfter(1000 * argument, 'try later', { cause: new Error('the disk is full') });
  if (action === 'doomed') throw new Permanent('the job is hopeless', { cause: new Error('the disk is full') });
  if (action === 'snooze' && !existsSync('go')) throw new Snooze(1000 * argument);
  if (action === 'throttled') throw new RetryAfter(1000 * argument, { pauseKey: true });
  if (action === 'backoff' && !existsSync('go')) throw new Snooze(1000 * argument, { pauseKey: true });
  if (action === 'unprintable') throw Object.defineProperty(new Error(), 'message', { get: () => job.no.text });
  if (action === 'leak') {
    const config = { headers: { Authorization: 'Bearer s3cret' } };
    throw new Error('the call failed', { cause: Object.assign(new Error('HTTP 500'), { config }) });
  }
  if (action === 'json') job.json();
  if (action === 'crash') throw Object.assign(Object.create(null), { message: 'the job crashed' });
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

function onError(job, error) {
  note('error', job, { text: error.message });
  throw new Error('the hook failed');
}

/** @param {any} value */
function parseEmail({ to, copies }) {
  if (typeof to !== 'string') throw new TypeError('to must be a string');
  return { to, copies };
}

/** @param {import('../../../clients/typescript').TypedJob<{ to: string, copies: number }>} job */
function handleTyped({ id, key = null, data }) {
  if (data.copies < 0) throw new Permanent('too few copies');
  emit({ event: 'done', name: data.to, id, key, data });
}

function watchHealth(worker) {
  let last = false;
  const look = () => worker.healthy !== last && emit({ event: 'health', healthy: (last = !last) });
  setInterval(look, 10).unref();
}

function work(queue, { topics, channel, concurrency, timeout, grace, size, handler, on_error, health, serves, backoff }) {
  const options = { topics, channel, concurrency, timeoutMs: milliseconds(timeout), graceMs: milliseconds(grace) };
  if (on_error) options.onError = onError;
  if (backoff) {
    options.backoff = (attempts, error) => {
      emit({ event: 'backoff', attempts, text: error.message });
      return milliseconds(backoff[attempts - 1]);
    };
  }
  if (handler === 'typed') return queue.topic(topics[0], { parse: parseEmail }).worker({ channel }, handleTyped).run();
  if (serves) createServer().listen(0, '127.0.0.1');
  const handlers = {
    script: size === undefined ? (job) => handle(job) : handleBatch,
    generator: function* () {},
    'async generator': async function* () {},
    'returns generator': () => handlers.generator(),
    'returns async generator': async () => handlers['async generator'](),
    empty: () => {},
    digest: (job) => emit({ event: 'done', name: createHash('sha256').update(job.body).digest('hex'), id: job.id }),
  };
  const chosen = handlers[handler];
  const worker = size === undefined ? queue.worker(options, chosen) : queue.batchWorker({ ...options, size }, chosen);
  if (health) watchHealth(worker);
  return worker.run();
}

function failure(error) {
  if (!(error instanceof QueueError)) throw error;
  return { error: error.message, status: error.status ?? 0, code: error.code, value: error.ids ?? [] };
}

async function resultOf(makeCall) {
  const duplicates = [];
  return makeCall((id, index) => duplicates.push([index, id])).then((value) => ({ value, duplicates }), failure);
}

async function publishAtOnce(queue, jobs, callers = jobs.length) {
  const results = [];
  const left = jobs.entries();
  const publishAll = async () => {
    for (const [index, { topic, body, delay, unique_id: uniqueId, ...attributes }] of left) {
      const options = { delayMs: milliseconds(delay), uniqueId, ...attributes };
      results[index] = await resultOf((onDuplicate) => queue.publish(topic, body, { ...options, onDuplicate }));
    }
  };
  await Promise.all(Array.from({ length: callers }, publishAll));
  return results;
}

/**
 * Returns the IDs of the remaining publishes.
 *
 * @param {Client} queue
 * @param {string} topic
 * @param {Buffer[]} bodies
 */
async function cancelEveryOther(queue, topic, bodies) {
  const signal = AbortSignal.timeout(500);
  const calls = bodies.map((body, index) => queue.publish(topic, body, index % 2 ? { signal } : {}));
  await Promise.allSettled(calls.filter((_, index) => index % 2));
  emit({ event: 'cancelled' });
  return Promise.all(calls.filter((_, index) => index % 2 === 0));
}

/**
 * Makes every call with a signal. Returns those that didn't reject with its reason, and how many listeners it has left.
 *
 * @param {import('../../../clients/typescript').Topic<object>} topic
 * @param {string} id
 * @param {AbortSignal} signal
 */
async function abortAll(topic, id, signal) {
  const options = { channel: 'workers', signal };
  const calls = { publish: topic.publish({}, { signal }), publishMany: topic.publishMany([{}], { signal }), failed: topic.failed(options) };
  for (const name of ['cancel', 'status', 'details', 'retry', 'discard']) calls[name] = topic[name](id, options);
  const results = await Promise.allSettled(Object.values(calls));
  const others = Object.keys(calls).filter((_, index) => !signal.aborted || results[index].reason !== signal.reason);
  return [others.length, getEventListeners(signal, 'abort').length];
}

/**
 * Results go through JSON, as an application would send them to a browser.
 *
 * @param {import('../../../clients/typescript').Topic<{ to: string }>} emails
 * @param {any} line
 */
async function callTyped(emails, { op, channel, id, value, delay, unique_id: uniqueId, key, after, limit, via }) {
  const job = uniqueId ? { uniqueId } : id;
  const seconds = (text) => (text ? Date.parse(text) / 1000 : null);
  if (op === 'typed_publish') return emails.publish(value, { delayMs: milliseconds(delay), uniqueId, key });
  if (op === 'typed_publish_many') return emails.publishMany(value, { key: ({ to }) => to, uniqueId: ({ to }) => to });
  if (op === 'typed_status') return Object.fromEntries(await emails.status(job, { channel }));
  if (op === 'typed_cancel') return emails.cancel(job, { channel });
  if (op === 'typed_retry') return emails.retry(value, { channel, via });
  if (op === 'typed_discard') return emails.discard(value, { channel, via });
  if (op === 'typed_details') {
    const details = await emails.details(job, { channel });
    if (!details) return null;
    const { publishedAt, dueAt, error = null, ...rest } = JSON.parse(JSON.stringify(details));
    return { ...rest, published_at: seconds(publishedAt), due_at: seconds(dueAt), error };
  }
  if (op === 'typed_failed') {
    const { jobs, next = null, ...page } = await emails.failed({ channel, after, limit, via });
    const shown = ({ deadLetterId, failedAt, body, error = null, key = null, data = null, ...rest }) => (
      { ...rest, dead_letter_id: deadLetterId, failed_at: failedAt / 1000, body: body.toString('utf8', 0, 100), error, key, data });
    return { ...page, next, jobs: jobs.map(shown) };
  }
  let [count, retried] = [0, 0];
  do {
    const page = await emails.failed({ channel, after, limit: 1000 });
    count += page.jobs.length;
    retried += await emails.retry(page.jobs.filter(({ body }) => body.toString().endsWith(value)), { channel });
    after = page.next;
  } while (after);
  return [count, retried];
}

async function call(queue, line, onDuplicate) {
  if (line.op.startsWith('typed_')) return callTyped(queue.topic(line.topic, { parse: parseEmail }), line);
  const { op, topic, bodies = [], delay, value, id, channel, keys, unique_id: uniqueId, unique_ids, jobs, callers, ...attributes } = line;
  const buffers = bodies.map((body) => Buffer.from(body, 'base64'));
  const named = uniqueId === undefined ? undefined : { uniqueId };
  const options = { delayMs: milliseconds(delay), onDuplicate, ...named, ...attributes };
  if (op === 'publish') return queue.publish(topic, buffers[0], options);
  if (op === 'publish_at_once') return publishAtOnce(queue, jobs, callers);
  if (op === 'publish_misspelled') return queue.publish(topic, buffers[0], { delay }).catch(String);
  if (op === 'publish_many_misspelled') return queue.publishMany(topic, buffers, { delay }).catch(String);
  if (op === 'run_misspelled') return queue.worker({ topics: topic, channel }, handle).run({ abort: true }).catch(String);
  if (op === 'publish_quoted') return queue.publish(topic, buffers[0], { delayMs: String(delay) });
  if (op === 'publish_json') return queue.publishJson(topic, value, options);
  if (op === 'publish_many' && unique_ids) {
    return queue.publishMany(topic, buffers.map((body, i) => ({ body, uniqueId: unique_ids[i] ?? undefined })), options);
  }
  if (op === 'publish_many') return queue.publishMany(topic, keys?.map((key, i) => ({ key, body: buffers[i] })) ?? buffers, options);
  if (op === 'publish_with_new_clients') {
    for (const body of buffers) await new Client({ url: queue.url }).publish(topic, body);
    return null;
  }
  if (op === 'cancel_every_other') return cancelEveryOther(queue, topic, buffers);
  if (op === 'abort_all') return abortAll(queue.topic(topic), id, value ? AbortSignal.timeout(1000 * value) : AbortSignal.abort());
  if (op === 'close') return queue.close() ?? null;
  if (op === 'status') return Object.fromEntries(await queue.status(topic, named ?? id, { channel }));
  return queue.cancel(topic, named ?? id, { channel });
}

async function main(mode, options) {
  const { url, token, ca_file: caFile, patience, name } = options;
  const error = (message, { jobId, jobTopic, jobAttempt }) =>
    console.error(`level=ERROR job_id=${jobId} job_topic=${jobTopic} job_attempt=${jobAttempt} ${message}`);
  const queue = new Client({ url, token, caFile, timeoutMs: milliseconds(patience), name, logger: { warn: console.warn, error } });
  if (mode === 'work') return work(queue, options);
  for await (const line of createInterface({ input: process.stdin })) {
    emit({ event: 'result', ...(await resultOf((onDuplicate) => call(queue, JSON.parse(line), onDuplicate))) });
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
