// Publishes or handles jobs through a Node library's ordinary calls, and prints the jobs per second. ../libraries.py runs it.
const assert = require('node:assert');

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

async function rustqueue() {
  const { Client } = await import(`${load.library}/typescript/src/index.js`);
  const queue = new Client({ url: load.address });
  const options = (number) => {
    if (load.unique) return { uniqueId: `job-${number}` };
    return load.keys ? { key: `customer-${number % 1000}` } : undefined;
  };
  if (load.work === 'publish') return publishFromCallers((number) => queue.publishJson(load.topic, value, options(number)));
  await queue.publishMany(load.topic, Array(load.jobs).fill(JSON.stringify(value)));
  const settings = { topics: load.topic, channel: 'workers', concurrency: load.concurrency };
  await queue.worker(settings, async (job) => handle(job.json())).run({ signal: done.signal });
}

async function bullmq() {
  const { Queue, Worker } = require('bullmq');
  const Redis = require('ioredis');
  const connection = new Redis(`redis://${load.address}`, { maxRetriesPerRequest: null });
  await connection.flushall();
  const queue = new Queue(load.topic, { connection, defaultJobOptions: { removeOnComplete: true } });
  const options = (number) => (load.unique ? { deduplication: { id: `job-${number}` } } : undefined);
  if (load.work === 'publish') return publishFromCallers((number) => queue.add('job', value, options(number)));
  await queue.addBulk(Array(load.jobs).fill({ name: 'job', data: value }));
  const worker = new Worker(load.topic, async (job) => handle(job.data), { connection, concurrency: load.concurrency });
  await new Promise((resolve) => done.signal.addEventListener('abort', resolve));
  await worker.close();
}

({ rustqueue, bullmq })[load.system]().then(() => process.exit());
