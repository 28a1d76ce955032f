// The thread that receives jobs, renews their leases and reports their outcomes. ../courier.js commands it.
'use strict';

const { writeSync } = require('node:fs');
const { parentPort, workerData } = require('node:worker_threads');

const { PATIENCE_MS } = require('../ahead.js');
const { QueueError } = require('../errors.js');
const { GIVE_BACK } = require('../outcomes.js');
const { STUCK_MS } = require('../settings.js');
const { Transport } = require('../transport.js');
const { LONGEST_TIMER_MS, sharedNow } = require('../waiting.js');
const { Leases } = require('./leases.js');
const { NOTHING, Receiver } = require('./receiver.js');

// With more unacknowledged outcomes than this and one for each slot, receiving pauses.
const OUTCOME_BACKLOG = 1000;

/**
 * @typedef {object} Setup
 * @property {import('../endpoint.js').Endpoint} endpoint
 * @property {string[]} topics
 * @property {string} channel
 * @property {number} capacity How many jobs the worker can run at once.
 * @property {number} timeoutMs
 */

/** @typedef {[receipt: string, outcome: import('./receipts.js').Action][]} Outcomes */

/**
 * @typedef {{ kind: 'receive', count: number, free: number, ahead: boolean, outcomes: Outcomes }
 *   | { kind: 'settle', outcomes: Outcomes }
 *   | { kind: 'confirm' | 'heartbeat' | 'stop' | 'flush' | 'close' }} Command
 */

/**
 * @typedef {{ kind: 'received', deliveries: import('./receiver.js').Delivery[],
 *     supply: import('./receiver.js').Supply, claims: Uint8Array | undefined, at: number }
 *   | { kind: 'refused', message: string, status: number | undefined, code: string }
 *   | { kind: 'lost', receipt: string }
 *   | { kind: 'extended', receipt: string, endsAt: number }
 *   | { kind: 'doubted', receipts: string[] }
 *   | { kind: 'log', message: string }
 *   | { kind: 'confirmed' | 'flushed' }} Report
 */

const { endpoint, topics, channel, capacity, timeoutMs } = /** @type {Setup} */ (workerData);
const port = /** @type {import('node:worker_threads').MessagePort} */ (parentPort);
/** @type {(message: Report, transfer?: ArrayBuffer[]) => void} */
const report = (message, transfer = []) => port.postMessage(message, transfer);
const log = (/** @type {string} */ message) => report({ kind: 'log', message });

const stopping = new AbortController();
const transport = new Transport(endpoint);
const receiver = new Receiver(transport, topics, channel, log, stopping.signal);
const leases = new Leases(
  transport,
  channel,
  log,
  (receipt) => report({ kind: 'lost', receipt }),
  (receipt, endsAt) => report({ kind: 'extended', receipt, endsAt }),
  (receipts) => report({ kind: 'doubted', receipts }),
);
const watchdog = setTimeout(onBlockedLoop, Math.min(timeoutMs + STUCK_MS, LONGEST_TIMER_MS));

/**
 * @param {number} count
 * @param {number} free
 * @param {boolean} ahead
 */
async function receive(count, free, ahead) {
  await leases.reported(OUTCOME_BACKLOG + capacity, stopping.signal);
  try {
    const { deliveries, supply } = stopping.signal.aborted ? NOTHING : await receiver.receive(count, free, ahead);
    for (const delivery of deliveries) leases.hold(delivery, ahead);
    const claims = ahead ? giveBackLater(deliveries.map(({ receipt }) => receipt)) : undefined;
    report({ kind: 'received', deliveries, supply, claims, at: sharedNow() }, deliveries.flatMap(ownMemory));
  } catch (error) {
    if (!(error instanceof QueueError)) throw error;
    report({ kind: 'refused', message: error.message, status: error.status, code: error.code });
  }
}

/**
 * A large body has its memory to itself, so it can move to the main thread without a copy. Small ones share Node's pool.
 *
 * @param {import('./receiver.js').Delivery} delivery
 */
function ownMemory({ body }) {
  const isOwn = typeof body !== 'string' && body.length > Buffer.poolSize && body.length === body.buffer.byteLength;
  return isOwn ? [/** @type {ArrayBuffer} */ (body.buffer)] : [];
}

/**
 * Gives back the jobs that haven't started in time, even if a handler blocks the main thread. Returns a byte for each job,
 * and the thread that sets it first decides.
 *
 * @param {string[]} receipts
 */
function giveBackLater(receipts) {
  const claims = new Uint8Array(new SharedArrayBuffer(receipts.length));
  setTimeout(() => {
    for (const [index, receipt] of receipts.entries()) {
      if (Atomics.exchange(claims, index, 1) === 0) leases.settle(receipt, GIVE_BACK);
    }
  }, PATIENCE_MS);
  return claims;
}

// An endless loop in a handler also stops the timers that would time it out, and the logger.
function onBlockedLoop() {
  const error = `timed out after ${timeoutMs / 1000} s: the event loop is blocked`;
  for (const receipt of leases.receipts()) {
    leases.settle(receipt, { verb: 'requeue', error });
    report({ kind: 'lost', receipt });
  }
  writeSync(2, `rustqueue: ${error}, so this worker's jobs have failed. Restart it if it doesn't recover\n`);
}

port.on('message', async (/** @type {Command} */ command) => {
  switch (command.kind) {
    case 'receive':
    case 'settle':
      for (const [receipt, outcome] of command.outcomes) leases.settle(receipt, outcome);
      if (command.kind === 'receive') await receive(command.count, command.free, command.ahead);
      break;
    case 'confirm':
      await leases.confirmRetried();
      report({ kind: 'confirmed' });
      break;
    case 'heartbeat':
      watchdog.refresh();
      break;
    case 'stop':
      stopping.abort();
      break;
    case 'flush':
      await leases.reported(0);
      report({ kind: 'flushed' });
      break;
    case 'close':
      leases.warnOfUnreported();
      process.exit(); // In a thread, this ends only the thread.
  }
});
