// Posts each job to a URL. Replace handle() with your own work.
//
//   npm install
//   node worker.js orders billing http://127.0.0.1:8080/ 127.0.0.1:4161
'use strict';
const { setTimeout: sleep } = require('node:timers/promises');
const { Reader } = require('nsqjs');
const { parseCommandLine } = require('./credentials');

const CONCURRENCY = 32; // at least the number of Brokers
// A handler must end within the message timeout of 60 s, and within the 30 s that Kubernetes allows for a shutdown.
const HANDLER_MS = 20_000;

// A job can come twice. The receiver recognises that by its key.
async function handle(url, body) {
  const job = JSON.parse(body);
  if (!job.key) throw new Error('the message is not a job');
  const headers = { 'Idempotency-Key': job.key };
  const signal = AbortSignal.timeout(HANDLER_MS);
  // A redirect would drop the body, and then look like a success.
  const response = await fetch(url, { method: 'POST', headers, body: job.text, signal, redirect: 'error' });
  await response.arrayBuffer();
  if (!response.ok) throw new Error(`HTTP ${response.status}`);
}

const { positionals, secured } = parseCommandLine();
const [topic, channel, url, ...lookups] = positionals;
if (lookups.length === 0) {
  console.error('usage: worker.js [FLAGS] TOPIC CHANNEL URL LOOKUP_ADDRESS...');
  process.exit(1);
}
const reader = new Reader(topic, channel, {
  lookupdHTTPAddresses: lookups,
  lookupdPollInterval: 5,
  maxInFlight: CONCURRENCY,
  maxAttempts: 0, // The Broker makes a dead letter, where the library would discard the message.
  idleTimeout: 70, // Two missed heartbeats. A Broker that loses power closes no connection.
  ...secured,
});
let running = 0;

reader.on('error', (error) => console.warn(error.message)); // Without a listener, a lost Broker would end the process.
reader.on('message', async (message) => {
  running += 1;
  try {
    await handle(url, message.body);
    message.finish();
  } catch (error) {
    console.warn(`message ${message.id} failed on attempt ${message.attempts}: ${error.message}`);
    // The delay doubles from a second to ten minutes. A backoff would hold up the good messages too.
    message.requeue(1000 * Math.min(2 ** (message.attempts - 1), 600), false);
  } finally {
    running -= 1;
  }
});

async function stop() {
  reader.pause();
  do await sleep(500); // Messages may be on their way.
  while (running > 0);
  await sleep(100); // nsqjs writes the last responses in a later turn.
  reader.close();
  process.exit(0);
}
process.once('SIGINT', stop).once('SIGTERM', stop);
reader.connect();
