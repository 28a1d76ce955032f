// Lets one job run alone in its process, even if that has several workers.
'use strict';

const { Condition } = require('./waiting.js');

class Gate {
  #changed = new Condition();
  #running = 0;
  #closed = false;

  /**
   * Returns whether a handler may start. If so, it counts as running until `leave`.
   *
   * @param {boolean} alone
   */
  enter(alone) {
    if (this.#closed && !alone) return false;
    this.#running += 1;
    return true;
  }

  get isOpen() {
    return !this.#closed;
  }

  leave() {
    this.#running -= 1;
    this.#changed.notify();
  }

  /** Until `open`, only the lone job may start. Returns false if another worker was first. */
  close() {
    const isOurs = !this.#closed;
    this.#closed = true;
    return isOurs;
  }

  open() {
    this.#closed = false;
    this.#changed.notify();
  }

  /** @param {AbortSignal} signal */
  untilOpen(signal) {
    return this.#changed.until(() => !this.#closed, signal);
  }

  /** @param {AbortSignal} signal */
  untilEmpty(signal) {
    return this.#changed.until(() => this.#running === 0, signal);
  }
}

const gate = new Gate();

module.exports = { gate };
