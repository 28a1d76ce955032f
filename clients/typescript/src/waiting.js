// Ways to wait that leave no timer behind.
'use strict';

/** Node fires a timer at once if its delay is any longer. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

/**
 * Waits until the promise settles, but at most `ms`.
 *
 * @param {Promise<unknown>} promise
 * @param {number} ms
 * @returns {Promise<void>}
 */
function atMost(promise, ms) {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, Math.max(0, Math.min(ms, LONGEST_TIMER_MS)));
    const done = () => {
      clearTimeout(timer);
      resolve();
    };
    promise.then(done, done);
  });
}

/** Lets async code wait for a state that other code changes. */
class Condition {
  /** @type {(() => void)[]} */
  #waiters = [];

  /**
   * @param {() => boolean} holds
   * @param {AbortSignal} [signal] Ends the wait early.
   */
  async until(holds, signal) {
    if (holds()) return;
    const notify = () => this.notify();
    signal?.addEventListener('abort', notify);
    while (!holds() && !signal?.aborted) await new Promise((resolve) => this.#waiters.push(() => resolve(undefined)));
    signal?.removeEventListener('abort', notify);
  }

  notify() {
    for (const wake of this.#waiters.splice(0)) wake();
  }
}

/** Milliseconds on a steady clock that all threads share. */
function sharedNow() {
  return Number(process.hrtime.bigint()) / 1e6;
}

module.exports = { sharedNow, Condition, LONGEST_TIMER_MS, atMost };
