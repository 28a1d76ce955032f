// What every retry loop needs: growing pauses, and warnings that don't flood the log.
'use strict';

const FIRST_PAUSE_MS = 100;
const LONGEST_PAUSE_MS = 5000;
const WARNING_INTERVAL_MS = 60_000;

/** Pauses that double. They are jittered, so that workers don't all come back at once after an outage. */
class Backoff {
  #ceilingMs = FIRST_PAUSE_MS;

  nextPauseMs() {
    const pauseMs = (this.#ceilingMs * (1 + Math.random())) / 2;
    this.#ceilingMs = Math.min(2 * this.#ceilingMs, LONGEST_PAUSE_MS);
    return pauseMs;
  }

  reset() {
    this.#ceilingMs = FIRST_PAUSE_MS;
  }
}

/** Logs each kind of warning at most once a minute. */
class Warnings {
  #log;
  /** @type {Map<string, number>} */
  #quietUntil = new Map();

  /** @param {(message: string) => void} log */
  constructor(log) {
    this.#log = log;
  }

  /**
   * @param {string} kind
   * @param {string} message
   */
  warn(kind, message) {
    const now = performance.now();
    if (now < (this.#quietUntil.get(kind) ?? 0)) return;
    this.#quietUntil.set(kind, now + WARNING_INTERVAL_MS);
    this.#log(message);
  }

  /**
   * @param {string} action
   * @param {import('./errors.js').QueueError} error
   */
  retrying(action, error) {
    this.warn(`${action} ${error.status}`, `${error.message} (retrying)`);
  }
}

module.exports = { Backoff, Warnings };
