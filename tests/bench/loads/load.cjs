// Runs one load through a Node library's ordinary calls, and prints the jobs per second. Case in ../libraries.py describes it.
const assert = require('node:assert');
const { setTimeout: sleep } = require('node:timers/promises');

const load = JSON.parse(process.argv[2]);
const value = { number: 1, text: 'x'.repeat(load.bytes - 22) };
const done = new AbortController();
const warmUp = Math.floor(load.jobs / 10);
let counted = 0;
let began;

function count() {
  if (++counted === warmUp) began = performance.now();
  if (counted !== load.jobs) return;
  console.log((1000 * (load.jobs - warmUp)) / (performance.now() - began));
  done.abort();
}

function handle({ text }) {
  assert(text === value.text);
  count();
}

function publishFromCallers(publish) {
  let number = 0;
  const call = async () => {
    while (++number <= load.jobs) {
      await publish(number);
      count();
    }
  };
  return Promise.all(Array.from({ length: load.concurrency }, call));
}

async function awaitFailures(failed) {
  while ((await failed()) < load.jobs) await sleep(20);
}

// A pass goes through all failed jobs, and returns how many it saw.
async function timePasses(pass) {
  const start = performance.now();
  for (let number = 0; number < load.passes; number++) assert.equal(await pass(), load.jobs);
  console.log((1000 * load.passes * load.jobs) / (performance.now() - start));
}

const intact = (values) => values.filter(({ text }) => text === value.text).length;

async function rustqueue() {
  const { Client, Permanent } = await import(`${load.library}/typescript/src/index.js`);
  const queue = new Client({ url: load.address });
  const typed = load.typed && queue.topic(load.topic);
  const options = (number) => {
    if (load.replace) return { uniqueId: `job-${number % load.distinct}`, replace: true, delayMs: 1000 * load.delay };
    if (load.unique) return { uniqueId: `job-${number}` };
    return load.keys ? { key: `customer-${number % load.distinct}` } : undefined;
  };
  if (load.work === 'publish' && typed) return publishFromCallers((number) => typed.publish(value, options(number)));
  if (load.work === 'publish') return publishFromCallers((number) => queue.publishJson(load.topic, value, options(number)));
  const body = JSON.stringify(value);
  await queue.publishMany(load.topic, Array.from({ length: load.jobs }, (_, number) => ({ body, ...options(number) })));
  const { signal } = done;
  const slots = { channel: 'workers', concurrency: load.concurrency };
  if (typed) return typed.worker(slots, async (job) => handle(job.data)).run({ signal });
  const settings = { topics: load.topic, ...slots };
  if (load.work === 'handle') return queue.worker(settings, async (job) => handle(job.json())).run({ signal });
  const quiet = new Client({ url: load.address, logger: { warn() {} } });
  const failing = quiet.worker(settings, () => Promise.reject(new Permanent('planned'))).run({ signal });
  await awaitFailures(async () => (await queue.failed(load.topic, { channel: 'workers', limit: 1 })).total);
  done.abort();
  await failing;
  await timePasses(() => passOurFailed(queue));
}

async function passOurFailed(queue) {
  const decoder = new TextDecoder();
  let seen = 0;
  let after;
  do {
    const page = await queue.failed(load.topic, { channel: 'workers', after, limit: load.page });
    if (load.work === 'retry') seen += await queue.retry(load.topic, page.jobs, { channel: 'workers' });
    else seen += intact(page.jobs.map((job) => JSON.parse(decoder.decode(job.body))));
    after = page.next;
  } while (after);
  return seen;
}

async function bullmq() {
  const { Queue, Worker } = require('bullmq');
  const Redis = require('ioredis');
  const connection = new Redis(`redis://${load.address}`, { maxRetriesPerRequest: null });
  await connection.flushall();
  const queue = new Queue(load.topic, { connection, defaultJobOptions: { removeOnComplete: true } });
  const delay = 1000 * load.delay;
  const options = (number) => {
    if (load.replace) return { deduplication: { id: `job-${number % load.distinct}`, ttl: delay, extend: true, replace: true }, delay };
    return load.unique ? { deduplication: { id: `job-${number}` } } : undefined;
  };
  if (load.work === 'publish') {
    await publishFromCallers((number) => queue.add('job', value, options(number)));
    return assert.equal(await queue.count(), load.replace ? load.distinct : load.jobs);
  }
  await queue.addBulk(Array(load.jobs).fill({ name: 'job', data: value }));
  const handler = load.work === 'handle' ? async (job) => handle(job.data) : () => Promise.reject(new Error('planned'));
  const worker = new Worker(load.topic, handler, { connection, concurrency: load.concurrency });
  if (load.work === 'handle') await new Promise((resolve) => done.signal.addEventListener('abort', resolve));
  else await awaitFailures(() => queue.getFailedCount());
  await worker.close();
  if (load.work !== 'handle') await timePasses(() => passBullmqFailed(queue));
}

async function passBullmqFailed(queue) {
  if (load.work === 'retry') return queue.retryJobs({ state: 'failed' }).then(() => queue.getWaitingCount());
  let seen = 0;
  for (let first = 0; first < load.jobs; first += load.page) {
    seen += intact((await queue.getFailed(first, first + load.page - 1)).map((job) => job.data));
  }
  return seen;
}

({ rustqueue, bullmq })[load.system]().then(() => process.exit());
