// Holds the jobs that wait for a slot, and decides when to receive more than the free slots can take.
//
// With quick handlers, a worker that asks only for its free slots spends its time on round trips. So while the Broker has
// a backlog and permits it, the worker also asks for the jobs that it expects to start within HORIZON_MS, and asks again
// when a quarter of them have started. They go back if one has waited for PATIENCE_MS, because another worker may be idle.
//
// It reads no clock.
'use strict';

const { BATCH_LIMIT } = require('./settings.js');

const HORIZON_MS = 10;
const PATIENCE_MS = 100;
const AHEAD_BYTES = 256 << 10;
const SMOOTHING = 8; // The pace is a moving average over about this many calls.
const PAUSE = 50; // How many ordinary receives follow a setback. They should reach every Broker.

/** @typedef {import('./courier.js').Held} Held */

/**
 * The result of one receive.
 *
 * @typedef {object} Arrival
 * @property {Held[]} held
 * @property {import('./network/receiver.js').Supply} supply
 * @property {boolean} ahead It asked for more than the free slots.
 * @property {number} at
 */

class Ahead {
  #concurrency;
  #size;
  /** @type {{ group: Held[], due: number }[]} Each call's jobs, and when they go back. */
  #waiting = [];
  /** @type {Map<unknown, number>} Of the running calls. */
  #began = new Map();
  #paceMs = PATIENCE_MS; // How long a call takes. Handlers count as slow until they prove otherwise.
  #endedAt = -Infinity;
  #moving = 0; // The slots that no slow call has blocked.
  #most = 0; // The jobs that the last response lets us ask for.
  #pause = 0;

  /**
   * @param {number} concurrency
   * @param {number} size
   */
  constructor(concurrency, size) {
    this.#concurrency = concurrency;
    this.#size = size;
  }

  /** How many calls wait for a slot. */
  get waiting() {
    return this.#waiting.length;
  }

  /**
   * @param {unknown} call
   * @param {number} now
   */
  begin(call, now) {
    this.#began.set(call, now);
  }

  /**
   * @param {unknown} call
   * @param {number} now
   */
  end(call, now) {
    this.#paceMs += (now - /** @type {number} */ (this.#began.get(call)) - this.#paceMs) / SMOOTHING;
    this.#endedAt = now;
    this.#began.delete(call);
  }

  /**
   * Returns how many jobs to ask for, or 0 if the worker should ask only for its free slots.
   *
   * @param {number} free
   * @param {number} now
   */
  count(free, now) {
    if (this.#pause > 0 || this.#paceMs >= HORIZON_MS || now - this.#endedAt > PATIENCE_MS) return 0;
    const expected = (this.#moving * HORIZON_MS) / Math.max(this.#paceMs, 0.001);
    const calls = Math.floor(Math.min(expected, this.#most / this.#size));
    const spare = this.#spare(free);
    const count = Math.min(spare + calls * this.#size, BATCH_LIMIT);
    return count > spare && this.waiting <= calls * 0.75 ? count : 0;
  }

  /**
   * Returns the jobs to keep, and those to give back at once.
   *
   * @param {Arrival} arrival
   * @param {number} free
   */
  admit({ held, supply, ahead, at }, free) {
    const retried = held.filter(({ delivery }) => delivery.attempts > 1);
    this.#pause = retried.length > 0 || supply.forbidsAhead ? PAUSE : Math.max(this.#pause - 1, 0);
    const largest = Math.max(1, ...held.map(({ delivery }) => delivery.body.length));
    // The other half of the backlog is for other workers.
    this.#most = Math.floor(Math.min(supply.backlog / 2, AHEAD_BYTES / largest, BATCH_LIMIT));
    if (this.#most > 0) {
      this.#moving = this.#concurrency - [...this.#began.values()].filter((began) => at - began > HORIZON_MS).length;
    }
    if (!ahead) return { kept: held, unwanted: [] };
    // A retried job may have few attempts left, so it mustn't wait beside one that could kill the process.
    const fresh = held.filter(({ delivery }) => delivery.attempts <= 1);
    const room = supply.forbidsAhead ? this.#spare(free) : fresh.length;
    return { kept: fresh.slice(0, room), unwanted: [...retried, ...fresh.slice(room)] };
  }

  /**
   * @param {Held[][]} groups
   * @param {Arrival} arrival
   */
  add(groups, { ahead, at }) {
    for (const group of groups) this.#waiting.push({ group, due: ahead ? at + PATIENCE_MS : Infinity });
  }

  take() {
    return this.#waiting.shift()?.group ?? [];
  }

  /**
   * Once one job is overdue, those behind it would be soon. At a shutdown, pass Infinity.
   *
   * @param {number} now
   */
  takeOverdue(now) {
    if (now <= (this.#waiting[0]?.due ?? Infinity)) return [];
    this.#pause = PAUSE;
    return this.#waiting.splice(0).flatMap(({ group }) => group);
  }

  /**
   * How many more jobs could start at once.
   *
   * @param {number} free
   */
  #spare(free) {
    return Math.max(free - this.waiting, 0) * this.#size;
  }
}

module.exports = { Ahead, PATIENCE_MS };
