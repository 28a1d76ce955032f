// One run of a worker: moves jobs from the queue to free slots, and shuts down in order.
'use strict';

const { Courier } = require('./courier.js');
const { gate } = require('./gate.js');
const { Intake } = require('./intake.js');
const { GIVE_BACK } = require('./outcomes.js');
const { Slots } = require('./slots.js');
const { atMost } = require('./waiting.js');

const FLUSH_MS = 5000;
const CLEANUP_MS = 1000;
const ALONE_WAIT_MS = 30_000; // How long a job that should run alone waits for the running handlers.

/** @typedef {import('./courier.js').Held} Held */

class Run {
  #settings;
  #courier;
  #intake;
  #slots;
  #stopping = new AbortController();
  /** @type {unknown} */
  #failure;

  /**
   * @param {import('./endpoint.js').Endpoint} endpoint
   * @param {import('./settings.js').Settings} settings
   * @param {import('./log.js').Log} log
   */
  constructor(endpoint, settings, log) {
    const fail = (/** @type {unknown} */ error) => this.#fail(error);
    this.#settings = settings;
    this.#courier = new Courier(endpoint, settings, log, fail);
    this.#intake = new Intake(settings.size);
    this.#slots = new Slots(settings, this.#courier, log, fail);
  }

  get hasFailed() {
    return this.#failure !== undefined;
  }

  async untilStopped() {
    const stopped = new Promise((resolve) => this.#stopping.signal.addEventListener('abort', resolve));
    const receiving = this.#keepReceiving().catch((error) => this.#fail(error));
    await stopped;

    this.#courier.stopReceiving();
    const drained = receiving.then(() => this.#slots.idle());
    await atMost(drained, this.#settings.graceMs);

    this.#slots.interrupt();
    const flushed = receiving.then(() => this.#courier.flush());
    await Promise.all([atMost(flushed, FLUSH_MS), atMost(this.#slots.unwound(), CLEANUP_MS)]);
    await this.#courier.close();
    if (this.#failure) throw this.#failure;
  }

  stop() {
    this.#stopping.abort();
  }

  /** @param {unknown} error */
  #fail(error) {
    this.#failure ??= error;
    this.stop();
  }

  async #keepReceiving() {
    const { signal } = this.#stopping;
    for (;;) {
      await this.#slots.available();
      await gate.untilOpen(signal);
      if (signal.aborted) return;
      const { free } = this.#slots;
      await this.#start(await this.#courier.receive(this.#intake.count(free), free));
    }
  }

  /** @param {Held[]} held */
  async #start(held) {
    const { free } = this.#slots;
    const { groups, surplus } = this.#intake.split(held, free);
    for (const one of surplus) this.#courier.settle(one, GIVE_BACK);
    if (groups[0]?.[0]?.delivery.runAlone) {
      await this.#runAlone(groups[0][0]);
      return;
    }
    for (const [index, group] of groups.entries()) {
      // The groups in between start together with the first.
      if (index === 0 || index >= free) {
        await this.#slots.available();
        await this.#courier.confirmRetried();
      }
      this.#slots.start(group);
    }
  }

  /**
   * The job may kill the process, and then no other job should lose an attempt.
   *
   * @param {Held} held
   */
  async #runAlone(held) {
    if (!gate.close()) {
      this.#courier.settle(held, GIVE_BACK);
      return;
    }
    try {
      const { signal } = this.#stopping;
      await atMost(gate.untilEmpty(signal), ALONE_WAIT_MS);
      if (signal.aborted) {
        this.#courier.settle(held, GIVE_BACK);
        return;
      }
      await atMost(this.#courier.flush(), FLUSH_MS);
      await this.#slots.runAlone(held);
      await this.#courier.confirmRetried();
    } finally {
      gate.open();
    }
  }
}

module.exports = { Run };
