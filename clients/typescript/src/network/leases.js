// Renews each job's lease until the Broker has acknowledged the job's outcome.
// Every Topic on every Broker has a lane with loops of its own, so a silent Broker doesn't delay the others.
'use strict';

const { setImmediate: nextTurn, setTimeout: sleep } = require('node:timers/promises');

const { QueueError } = require('../errors.js');
const { Backoff, Warnings } = require('../retry.js');
const { BATCH_LIMIT } = require('../settings.js');
const { Condition, atMost, sharedNow } = require('../waiting.js');
const { Receipts, equalActions } = require('./receipts.js');

const RENEWAL_TICK_MS = 100;
const RENEWAL_RETRY_MS = 1000;
const SHORTEST_TIMEOUT_MS = 1000;
const LONGEST_TIMEOUT_MS = 7000;
const REPORT_MS = 15 * 60_000; // How long an outcome is retried.
const CONFIRM_MS = 5000;
const REPORTERS_PER_LANE = 8;
const CAP_ADVICE = "For longer jobs, raise the Topic's max_lease_seconds or the Broker's queue.max_message_timeout_ms";
const TTL_OR_CAP = `Either the Topic's TTL ends then, or the longest lease does. ${CAP_ADVICE}`;

/** @type {Record<string, string>} */
const EXPLANATIONS = {
  expired: 'expired (it was not renewed in time, so the job may run again)',
  limit: `limit (it reached the longest lease, so the job may run again). ${CAP_ADVICE}`,
  removed: 'removed (the job was cancelled, its TTL has ended, or its Channel was emptied or rewound)',
  redelivered: "redelivered (it has arrived again, for example after its Broker's crash)",
};

/** @typedef {import('./receipts.js').Action} Action */
/** @typedef {import('./receipts.js').Result} Result */
/**
 * @typedef {{ id: string, receipt: string, retried: boolean, ahead: boolean, lengthMs: number, lane: Lane,
 *   renewAt: number, capped: boolean, doubted?: boolean }} Lease
 */
/** @typedef {{ lease: Lease, outcome: Action, giveUpAt: number }} Settled */
/**
 * `running` has the leases without an outcome, by their job's ID.
 *
 * @typedef {{ receipts: Receipts, held: Set<Lease>, running: Map<string, Lease>, unsent: Settled[], renewing: boolean,
 *   reporters: number }} Lane
 */

class Leases {
  #transport;
  #channel;
  #log;
  #onLost;
  #onExtended;
  #onDoubt;
  #warnings;
  #changed = new Condition();
  /** @type {Map<string, Lane>} */
  #lanes = new Map();
  /** @type {Map<string, Lease>} The leases that have no outcome yet, by receipt. */
  #open = new Map();
  #unreported = 0;
  /** @type {Set<Lease>} The retried jobs among the unreported. */
  #unconfirmed = new Set();

  /**
   * @param {import('../transport.js').Transport} transport
   * @param {string} channel
   * @param {(message: string) => void} log
   * @param {(receipt: string) => void} onLost
   * @param {(receipt: string, endsAt: number) => void} onExtended The time is that of `sharedNow()`.
   * @param {(receipts: string[]) => void} onDoubt These leases may be gone, until a renewal succeeds.
   */
  constructor(transport, channel, log, onLost, onExtended, onDoubt) {
    this.#transport = transport;
    this.#channel = channel;
    this.#log = log;
    this.#onLost = onLost;
    this.#onExtended = onExtended;
    this.#onDoubt = onDoubt;
    this.#warnings = new Warnings(log);
  }

  /**
   * Starts renewing a job's lease.
   *
   * @param {import('./receiver.js').Delivery} delivery
   * @param {boolean} ahead It was received before it had a slot.
   */
  hold({ topic, id, receipt, attempts, leaseMs }, ahead) {
    const lane = this.#laneOf(topic, id);
    const renewAt = performance.now() + leaseMs / 3;
    const lease = { id, receipt, retried: attempts > 1, ahead, lengthMs: leaseMs, lane, renewAt, capped: false };
    const older = lane.running.get(id);
    if (older) this.#noteLoss(older, { status: 410, reason: 'redelivered' });
    lane.held.add(lease);
    lane.running.set(id, lease);
    this.#open.set(receipt, lease);
    if (!lane.renewing) void this.#keepRenewing(lane);
  }

  /**
   * Queues a job's outcome, unless its lease is lost.
   *
   * @param {string} receipt
   * @param {Action} outcome
   */
  settle(receipt, outcome) {
    const lease = this.#open.get(receipt);
    if (!lease) return;
    this.#open.delete(receipt);
    lease.lane.running.delete(lease.id);
    lease.lane.unsent.push({ lease, outcome, giveUpAt: performance.now() + REPORT_MS });
    this.#unreported += 1;
    if (lease.retried) this.#unconfirmed.add(lease);
    if (lease.lane.reporters === 0) void this.#keepReporting(lease.lane);
  }

  /** The receipts of the jobs that have no outcome yet. */
  receipts() {
    return [...this.#open.keys()];
  }

  /**
   * Resolves when at most `backlog` outcomes are unacknowledged, or when `signal` is aborted.
   *
   * @param {number} backlog
   * @param {AbortSignal} [signal]
   */
  reported(backlog, signal) {
    return this.#changed.until(() => this.#unreported <= backlog, signal);
  }

  /**
   * Resolves when the outcomes of retried jobs are acknowledged. An outcome gets only one such wait, so a silent Broker
   * can't stall the worker.
   */
  async confirmRetried() {
    const confirmed = this.#changed.until(() => this.#unconfirmed.size === 0);
    await atMost(confirmed, CONFIRM_MS);
    this.#unconfirmed.clear();
    this.#changed.notify();
  }

  warnOfUnreported() {
    if (this.#unreported)
      this.#log(`stopping with ${this.#unreported} unreported outcomes, so those jobs may run again`);
  }

  /**
   * @param {string} topic
   * @param {string} id It starts with the number of its Broker.
   */
  #laneOf(topic, id) {
    const key = id.slice(0, 4) + topic;
    let lane = this.#lanes.get(key);
    if (!lane) {
      const receipts = new Receipts(this.#transport, topic, this.#channel, this.#warnings);
      lane = { receipts, held: new Set(), running: new Map(), unsent: [], renewing: false, reporters: 0 };
      this.#lanes.set(key, lane);
    }
    return lane;
  }

  /** @param {Lane} lane */
  async #keepRenewing(lane) {
    lane.renewing = true;
    while (lane.held.size > 0) {
      await sleep(RENEWAL_TICK_MS);
      const nextTick = performance.now() + RENEWAL_TICK_MS;
      let due = [...lane.held].filter((lease) => lease.renewAt < nextTick);
      while (due.length > 0) due = await this.#renew(lane, due);
    }
    lane.renewing = false;
  }

  /**
   * Sends one request, and returns the leases that need another.
   *
   * @param {Lane} lane
   * @param {Lease[]} due
   */
  async #renew(lane, due) {
    const sentAt = performance.now();
    const results = await this.#send(lane, { verb: 'extend' }, due);
    if (results.length === 0) {
      // The handlers keep running, because a lease survives a planned restart of its Broker.
      for (const lease of due) {
        lease.renewAt = sentAt + Math.min(RENEWAL_RETRY_MS, lease.lengthMs / 3);
        lease.doubted = true;
      }
      this.#onDoubt(due.map((lease) => lease.receipt));
      return [];
    }
    results.forEach((result, index) => {
      const lease = /** @type {Lease} */ (due[index]);
      if (result.status === 200) this.#noteExtension(lease, sentAt, result.lease_ms || 0);
      else this.#noteLoss(lease, result);
    });
    return due.slice(results.length);
  }

  /**
   * @param {Lease} lease
   * @param {number} sentAt
   * @param {number} remainingMs
   */
  #noteExtension(lease, sentAt, remainingMs) {
    lease.renewAt = sentAt + Math.min(lease.lengthMs / 3, remainingMs);
    lease.doubted = false;
    this.#onExtended(lease.receipt, sharedNow() - (performance.now() - sentAt) + remainingMs);
    if (remainingMs >= 0.9 * lease.lengthMs || lease.capped || !this.#open.has(lease.receipt)) return;
    lease.capped = true;
    const seconds = (remainingMs / 1000).toFixed(1);
    this.#log(`the lease of job ${lease.id} ends in ${seconds} s and cannot be extended. ${TTL_OR_CAP}`);
  }

  /**
   * @param {Lease} lease
   * @param {Result} result
   */
  #noteLoss(lease, result) {
    lease.lane.held.delete(lease);
    // If the job has an outcome, our own report may have ended the lease, and its response will tell.
    if (!this.#open.delete(lease.receipt)) return;
    lease.lane.running.delete(lease.id);
    this.#log(`job ${lease.id} lost its lease, so its handler is cancelled: ${explain(result)}`);
    this.#onLost(lease.receipt);
  }

  /** @param {Lane} lane */
  async #keepReporting(lane) {
    const backoff = new Backoff();
    lane.reporters += 1;
    await nextTurn(); // Outcomes that arrive together share a request.
    while (lane.unsent[0]) {
      const { outcome } = lane.unsent[0];
      const taken = takeUnsent(lane, outcome);
      if (lane.unsent.length > 0 && lane.reporters < REPORTERS_PER_LANE) void this.#keepReporting(lane);

      const leases = taken.map(({ lease }) => lease);
      const results = await this.#send(lane, outcome, leases);
      if (results.length > 0) {
        backoff.reset();
      } else {
        this.#confirmLeases(lane);
        await sleep(backoff.nextPauseMs());
      }
      this.#endReport(lane, taken, results);
    }
    lane.reporters -= 1;
  }

  /**
   * The Broker may have crashed, and a job that is waiting to start mustn't rely on its lease.
   *
   * @param {Lane} lane
   */
  #confirmLeases(lane) {
    const trusted = [...lane.running.values()].filter((lease) => !lease.doubted);
    for (const lease of trusted) Object.assign(lease, { renewAt: performance.now(), doubted: lease.ahead });
    this.#onDoubt(trusted.filter((lease) => lease.ahead).map((lease) => lease.receipt));
  }

  /**
   * @param {Lane} lane
   * @param {Settled[]} taken
   * @param {Result[]} results
   */
  #endReport(lane, taken, results) {
    const now = performance.now();
    const again = [];
    for (const [index, settled] of taken.entries()) {
      const { lease, outcome, giveUpAt } = settled;
      const result = results[index];
      if (!result && now < giveUpAt) {
        again.push(settled);
        continue;
      }
      if (!result) {
        this.#log(`giving up on the ${outcome.verb} of job ${lease.id} after 15 minutes, so it may run again`);
      } else if (result.status !== 200 && result.reason !== 'answered') {
        // "answered" would mean that an earlier try arrived, and only its response was lost.
        this.#log(`job ${lease.id} lost its lease before its ${outcome.verb}: ${explain(result)}`);
      }
      lane.held.delete(lease);
      this.#unconfirmed.delete(lease);
      this.#unreported -= 1;
    }
    lane.unsent.unshift(...again);
    this.#changed.notify();
  }

  /**
   * Returns no results if the request failed.
   *
   * @param {Lane} lane
   * @param {Action} action
   * @param {Lease[]} leases
   */
  async #send(lane, action, leases) {
    // A request that hangs must leave time for another before the lease ends. But a TTL can leave a lease only
    // milliseconds, and that must not fail the others in the request.
    const shortestMs = leases.reduce((ms, lease) => Math.min(ms, lease.lengthMs / 3), LONGEST_TIMEOUT_MS);
    const timeoutMs = Math.max(shortestMs, SHORTEST_TIMEOUT_MS);
    const receipts = leases.map((lease) => lease.receipt);
    try {
      return await lane.receipts.send(action, receipts, timeoutMs);
    } catch (error) {
      if (!(error instanceof QueueError)) throw error;
      this.#warnings.retrying(action.verb, error);
      return [];
    }
  }
}

/**
 * Takes as many leases with this outcome as fit in a request.
 *
 * @param {Lane} lane
 * @param {Action} outcome
 */
function takeUnsent(lane, outcome) {
  const taken = [];
  const left = [];
  for (const settled of lane.unsent) {
    if (taken.length < BATCH_LIMIT && equalActions(settled.outcome, outcome)) taken.push(settled);
    else left.push(settled);
  }
  lane.unsent = left;
  return taken;
}

/** @param {Result} result */
function explain({ reason = 'unknown' }) {
  return EXPLANATIONS[reason] ?? `${reason} (the job may run again)`;
}

module.exports = { Leases };
