// A worker that needs only Node.js 18 or later. Replace handle() with your own work.
//
//   node worker.js orders billing http://127.0.0.1:4151
//   curl -d '{"text": "hello", "seconds": 2}' 'http://127.0.0.1:4151/pub?topic=orders'
//
// If the queue needs a token, put it into RUSTQUEUE_TOKEN.
'use strict';
const { setTimeout: sleep } = require('node:timers/promises');

const CONCURRENCY = 8;
const WAIT_MS = 5000; // An idle worker takes this long to stop.
const TRIES = 30; // for the outcome of a job, one second apart

// No retry can help, so the job becomes a dead letter at once.
class BadJob extends Error {}

// A job can come twice, so real work must be safe to repeat.
async function handle(body) {
  let job;
  try {
    job = JSON.parse(body);
  } catch (error) {
    throw new BadJob(`this is not a job: ${error.message}`);
  }
  if (typeof job?.text !== 'string') throw new BadJob('this is not a job: it has no text');
  await sleep(1000 * (job.seconds ?? 0));
  if (job.fail) throw new Error('the job asked to fail');
  console.log(`done: ${job.text}`);
}

const [topic, channel, url] = process.argv.slice(2);
if (process.argv.length !== 5) {
  console.error('usage: worker.js TOPIC CHANNEL URL');
  process.exit(1);
}
const token = process.env.RUSTQUEUE_TOKEN?.trim();
let stopping = false;

// Throws unless the status is 200, 204 or 410.
async function post(route, parameters, body) {
  const query = new URLSearchParams({ topic, channel, ...parameters });
  const response = await fetch(`${url.replace(/\/$/, '')}/v1/${route}?${query}`, {
    method: 'POST',
    headers: token ? { Authorization: `Bearer ${token}` } : {},
    body,
    signal: AbortSignal.timeout(60_000),
  });
  const content = Buffer.from(await response.arrayBuffer());
  if (!response.ok && response.status !== 410) throw new Error(`HTTP ${response.status} ${content}`);
  return { status: response.status, headers: response.headers, body: content };
}

// When fetch() fails, only the cause says why.
function describe(error) {
  return error?.cause ? `${error} (${error.cause.message || error.cause.code})` : String(error);
}

function warn(route, error) {
  console.warn(`${route} failed: ${describe(error)}`);
}

async function report(route, parameters, errorText) {
  if (errorText) console.warn(`${route} ${parameters.receipt}: ${errorText}`);
  for (let tries = 0; tries < TRIES; tries += 1) {
    try {
      const { status } = await post(route, parameters, errorText);
      if (status === 410) console.warn(`the lease ${parameters.receipt} is over, so its job may run again`);
      return;
    } catch (error) {
      warn(route, error);
      await sleep(1000);
    }
  }
}

async function runJob({ headers, body }) {
  const receipt = headers.get('X-RustQueue-Receipt');
  const extend = () => post('extend', { receipt }).catch((error) => warn('extend', error));
  const timer = setInterval(extend, Number(headers.get('X-RustQueue-Lease')) / 3);
  try {
    await handle(body);
    await report('finish', { receipt });
  } catch (error) {
    // The delay doubles from a second to ten minutes.
    const defer = 1000 * Math.min(2 ** (Number(headers.get('X-RustQueue-Attempts')) - 1), 600);
    if (error instanceof BadJob) await report('reject', { receipt }, error.message);
    else await report('requeue', { receipt, defer }, describe(error));
  } finally {
    clearInterval(timer);
  }
}

async function run() {
  // A receive is never interrupted, because its message may already be on the way.
  while (!stopping) {
    try {
      const response = await post('receive', { wait: WAIT_MS });
      if (response.status === 200) await runJob(response);
      else if (response.headers.has('X-RustQueue-No-Topic')) console.warn(`the Topic ${topic} does not exist yet`);
    } catch (error) {
      warn('receive', error);
      await sleep(1000);
    }
  }
}

for (const signal of ['SIGINT', 'SIGTERM']) {
  process.once(signal, () => {
    stopping = true;
  });
}
Promise.all(Array.from({ length: CONCURRENCY }, run)).then(() => process.exit(0));
