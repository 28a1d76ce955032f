// A worker on the TypeScript library. Replace handle() with your own work.
//
//   node worker.js orders billing http://127.0.0.1:4151
//   curl -d '{"text": "hello", "seconds": 2}' 'http://127.0.0.1:4151/pub?topic=orders'
//
// If the queue needs a token, put it into RUSTQUEUE_TOKEN.
import { setTimeout as sleep } from 'node:timers/promises';

// In your own project, install the library as its README shows, and import from 'rustqueue'.
import { Client, Permanent } from '../../clients/typescript/src/index.js';

/**
 * A job can come twice, so real work must be safe to repeat.
 *
 * @param {import('../../clients/typescript/src/index.js').Job} job
 */
async function handle(job) {
  /** @type {{ text?: unknown, seconds?: number, fail?: boolean } | null} */
  const order = job.json();
  if (typeof order?.text !== 'string') throw new Permanent('this is not a job: it has no text');
  await sleep(1000 * (order.seconds ?? 0), undefined, { signal: job.signal });
  if (order.fail) throw new Error('the job asked to fail');
  console.log(`done: ${order.text}`);
}

const [topic, channel, url, ...more] = process.argv.slice(2);
if (!topic || !channel || !url || more.length > 0) {
  console.error('usage: worker.js TOPIC CHANNEL URL');
  process.exit(1);
}
await new Client({ url }).worker({ topics: topic, channel }, handle).run();
process.exit(); // even if a hung handler still holds a socket
