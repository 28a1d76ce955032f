// The main thread's side of network/thread.js, which makes all of a worker's requests.
// A handler that blocks the event loop therefore can't make leases expire.
'use strict';

const { existsSync } = require('node:fs');
const { join } = require('node:path');
const tls = require('node:tls');
const { Worker: Thread } = require('node:worker_threads');

const { QueueError } = require('./errors.js');
const { GIVE_BACK } = require('./outcomes.js');
const { Condition, sharedNow } = require('./waiting.js');

const HEARTBEAT_MS = 1000;

/** @type {Arrival} */
const NO_JOBS = { held: [], supply: { forbidsAhead: false, backlog: 0 }, ahead: false, at: 0 };

/** @typedef {import('./ahead.js').Arrival} Arrival */
/** @typedef {import('./network/thread.js').Command} Command */
/** @typedef {import('./network/thread.js').Report} Report */
/** @typedef {import('./network/receipts.js').Action} Action */

/**
 * A job whose lease the thread renews.
 *
 * @typedef {object} Held
 * @property {import('./network/receiver.js').Delivery} delivery
 * @property {number} endsAt When the lease ends without another renewal, by `sharedNow()`.
 * @property {boolean} doubted It may be gone, until a renewal succeeds.
 * @property {boolean} lost
 * @property {(() => boolean) | undefined} claim For a job received ahead. False if the thread has given it back.
 * @property {() => void} [onLost]
 */

class Courier {
  #thread;
  #heartbeat;
  #log;
  #fail;
  #changed = new Condition();
  /** @type {Map<string, Held>} */
  #held = new Map();
  /** @type {[receipt: string, outcome: Action][]} */
  #outcomes = [];
  /** @type {Arrival | undefined} */
  #received;
  #needsConfirming = false;
  #confirmed = false;
  #flushes = 0; // that the thread has yet to confirm
  #exited = false;

  /**
   * @param {import('./endpoint.js').Endpoint} endpoint
   * @param {import('./settings.js').Settings} settings
   * @param {import('./log.js').Log} log
   * @param {(error: unknown) => void} fail Stops the worker.
   */
  constructor(endpoint, { topics, channel, concurrency, size, timeoutMs }, log, fail) {
    this.#log = log;
    this.#fail = fail;
    /** @type {import('./network/thread.js').Setup} */
    const workerData = {
      endpoint: withSystemCertificates(endpoint),
      topics,
      channel,
      capacity: concurrency * size,
      timeoutMs,
    };
    // The thread runs none of the application's code, so it needs none of its loaders and flags.
    this.#thread = new Thread(threadFile(), { workerData, execArgv: [] });
    this.#thread.on('message', (report) => this.#onReport(report));
    this.#thread.on('error', fail);
    this.#thread.on('exit', () => {
      this.#exited = true;
      this.#changed.notify();
    });
    this.#heartbeat = setInterval(() => this.#send({ kind: 'heartbeat' }), HEARTBEAT_MS);
  }

  /**
   * Resolves to at most `count` jobs of at most `free` Topics, and often to none.
   *
   * @param {number} count
   * @param {number} free
   * @param {boolean} ahead
   * @returns {Promise<Arrival>}
   */
  async receive(count, free, ahead) {
    this.#send({ kind: 'receive', count, free, ahead, outcomes: this.#outcomes.splice(0) }); // Waking the thread is slow.
    await this.#changed.until(() => this.#received !== undefined || this.#exited);
    const arrival = this.#received ?? NO_JOBS;
    this.#received = undefined;
    return arrival;
  }

  /**
   * Gives the job back if its lease may be gone, because another worker may have run it and its successors.
   *
   * @param {Held} held
   */
  mayStart(held) {
    if (sharedNow() < held.endsAt && !held.doubted && held.claim?.() !== false) return !held.lost;
    this.settle(held, GIVE_BACK);
    return false;
  }

  /**
   * Queues a job's outcome. Those of one turn of the event loop travel together.
   *
   * @param {Held} held
   * @param {Action} outcome
   */
  settle({ delivery: { receipt, attempts } }, outcome) {
    if (!this.#held.delete(receipt)) return;
    if (attempts > 1) this.#needsConfirming = true;
    if (this.#outcomes.push([receipt, outcome]) === 1) setImmediate(() => this.#sendOutcomes());
  }

  /** Waits until the outcomes of retried jobs are acknowledged, so that a crash can't cost them another attempt. */
  async confirmRetried() {
    if (!this.#needsConfirming) return;
    this.#needsConfirming = false;
    this.#confirmed = false;
    this.#sendOutcomes();
    this.#send({ kind: 'confirm' });
    await this.#changed.until(() => this.#confirmed || this.#exited);
  }

  /** A receive that is already open still completes, because its jobs may be on their way. */
  stopReceiving() {
    this.#send({ kind: 'stop' });
  }

  /** Resolves when every outcome is acknowledged. */
  async flush() {
    this.#sendOutcomes();
    this.#flushes += 1;
    this.#send({ kind: 'flush' });
    await this.#changed.until(() => this.#flushes === 0 || this.#exited);
  }

  async close() {
    clearInterval(this.#heartbeat);
    this.#send({ kind: 'close' });
    await this.#changed.until(() => this.#exited);
  }

  /** @param {Report} report */
  #onReport(report) {
    switch (report.kind) {
      case 'received':
        this.#onReceived(report);
        break;
      case 'refused':
        this.#received = NO_JOBS;
        this.#fail(new QueueError(report.message, report));
        break;
      case 'lost':
        this.#onLost(report.receipt);
        break;
      case 'extended':
        this.#onExtended(report);
        break;
      case 'doubted':
        for (const held of report.receipts.map((receipt) => this.#held.get(receipt))) if (held) held.doubted = true;
        break;
      case 'confirmed':
        this.#confirmed = true;
        break;
      case 'flushed':
        this.#flushes -= 1;
        break;
      case 'log':
        this.#log.warn(report.message);
        break;
    }
    this.#changed.notify();
  }

  /** @param {Extract<Report, { kind: 'received' }>} report */
  #onReceived({ deliveries, supply, claims, at }) {
    const held = deliveries.map((delivery, index) => ({
      delivery,
      endsAt: at + delivery.leaseMs,
      doubted: false,
      lost: false,
      claim: claims && (() => Atomics.exchange(claims, index, 1) === 0),
    }));
    for (const one of held) this.#held.set(one.delivery.receipt, one);
    this.#received = { held, supply, ahead: claims !== undefined, at };
  }

  /** @param {{ receipt: string, endsAt: number }} extension */
  #onExtended({ receipt, endsAt }) {
    const held = this.#held.get(receipt);
    if (held) Object.assign(held, { endsAt, doubted: false });
  }

  /** @param {string} receipt */
  #onLost(receipt) {
    const held = this.#held.get(receipt);
    if (!held) return;
    this.#held.delete(receipt);
    held.lost = true;
    held.onLost?.();
  }

  #sendOutcomes() {
    if (this.#outcomes.length > 0) this.#send({ kind: 'settle', outcomes: this.#outcomes.splice(0) });
  }

  /** @param {Command} command */
  #send(command) {
    this.#thread.postMessage(command);
  }
}

function threadFile() {
  const file = join(__dirname, 'network', 'thread.js');
  if (existsSync(file)) return file;
  throw new QueueError(`a worker needs the file ${file}. Tell your bundler to keep rustqueue external`);
}

/**
 * The flag --use-system-ca applies only to the thread that got it.
 *
 * @param {import('./endpoint.js').Endpoint} endpoint
 */
function withSystemCertificates(endpoint) {
  if (endpoint.ca || !process.execArgv.includes('--use-system-ca')) return endpoint;
  return { ...endpoint, ca: /** @type {any} */ (tls).getCACertificates('default') };
}

module.exports = { Courier };
