// One run of a worker: moves jobs from the queue to free slots, and shuts down in order.
'use strict';

const { Ahead } = require('./ahead.js');
const { Courier } = require('./courier.js');
const { gate } = require('./gate.js');
const { Intake } = require('./intake.js');
const { GIVE_BACK } = require('./outcomes.js');
const { Slots } = require('./slots.js');
const { atMost, sharedNow } = require('./waiting.js');

const FLUSH_MS = 5000;
const CLEANUP_MS = 1000;
const ALONE_WAIT_MS = 30_000; // How long a job that should run alone waits for the running handlers.

/** @typedef {import('./ahead.js').Arrival} Arrival */
/** @typedef {import('./courier.js').Held} Held */

class Run {
  #settings;
  #courier;
  #intake;
  #ahead;
  #isReceiving = false; // while jobs start
  /** @type {Arrival | undefined} The result of that receive. */
  #arrival;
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
    this.#ahead = new Ahead(settings.concurrency, settings.size);
    this.#slots = new Slots(settings, this.#courier, this.#ahead, log, fail);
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
    this.#slots.wake();
  }

  /** @param {unknown} error */
  #fail(error) {
    this.#failure ??= error;
    this.stop();
  }

  async #keepReceiving() {
    while (!this.#stopping.signal.aborted || this.#isReceiving || this.#ahead.waiting > 0) {
      await this.#receiveOrWait();
      await this.#startWaiting();
    }
  }

  /** It needs no timer, because the network thread gives back the jobs that have waited too long. */
  async #receiveOrWait() {
    const { signal } = this.#stopping;
    const wasStopping = signal.aborted;
    const mayAsk = !this.#isReceiving && !wasStopping;
    const waiting = this.#ahead.waiting > 0;
    const count = mayAsk && gate.isOpen ? this.#ahead.count(this.#slots.free, sharedNow()) : 0;
    if (this.#arrival) {
      const arrival = this.#arrival;
      this.#arrival = undefined;
      this.#isReceiving = false;
      await this.#keep(arrival);
    } else if (count > 0) {
      this.#receiveMeanwhile(count, 0, true);
    } else if (mayAsk && this.#slots.free > 0 && !waiting) {
      await gate.untilOpen(signal);
      const { free } = this.#slots;
      if (!signal.aborted) await this.#keep(await this.#courier.receive(this.#intake.count(free), free, false));
    } else {
      const needsSlot = waiting || mayAsk;
      await this.#slots.until(
        () => this.#arrival !== undefined || (needsSlot && this.#slots.free > 0) || signal.aborted !== wasStopping,
      );
    }
  }

  /**
   * @param {number} count
   * @param {number} free
   * @param {boolean} ahead
   */
  #receiveMeanwhile(count, free, ahead) {
    this.#isReceiving = true;
    void this.#courier.receive(count, free, ahead).then((arrival) => {
      this.#arrival = arrival;
      this.#slots.wake();
    });
  }

  /** @param {Arrival} arrival */
  async #keep(arrival) {
    const { free } = this.#slots;
    const { kept, unwanted } = this.#ahead.admit(arrival, free);
    const { groups, surplus } = this.#intake.split(kept, free);
    this.#giveBack([...unwanted, ...surplus]);
    if (groups[0]?.[0]?.delivery.runAlone) return await this.#runAlone(groups[0][0]);
    this.#ahead.add(groups, arrival);
    // Large jobs arrive a few at a time, and decoding them blocks this thread for as long as the next ones take to arrive.
    const spare = free - this.#ahead.waiting;
    const hasMore = !arrival.ahead && surplus.length === 0 && arrival.supply.backlog > 0;
    if (hasMore && spare > 0 && gate.isOpen && !this.#stopping.signal.aborted) {
      this.#receiveMeanwhile(this.#intake.count(spare), spare, false);
    }
  }

  async #startWaiting() {
    const free = Math.min(this.#slots.free, this.#ahead.waiting);
    if (free > 0) await this.#courier.confirmRetried();
    this.#giveBack(this.#ahead.takeOverdue(sharedNow()));
    for (let left = Math.min(free, this.#ahead.waiting); left > 0; left -= 1) this.#slots.start(this.#ahead.take());
    if (this.#stopping.signal.aborted) this.#giveBack(this.#ahead.takeOverdue(Infinity));
  }

  /** @param {Held[]} held */
  #giveBack(held) {
    for (const one of held) this.#courier.settle(one, GIVE_BACK);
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
