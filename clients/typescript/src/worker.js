// Moves jobs from the queue to free slots, and shuts down in order.
import { Courier } from './courier.js';
import { Intake } from './intake.js';
import { GIVE_BACK } from './outcomes.js';
import { Slots } from './slots.js';
import { atMost } from './waiting.js';

const FLUSH_MS = 5000;
const CLEANUP_MS = 1000;
const SIGNALS = ['SIGINT', 'SIGTERM'];

/** @typedef {import('./settings.js').Settings} Settings */

/**
 * @param {import('./endpoint.js').Endpoint} endpoint
 * @param {Settings} settings
 * @param {(message: string) => void} log
 * @param {AbortSignal} [signal]
 */
export async function runWorker(endpoint, settings, log, signal) {
  if (signal?.aborted) return;
  const run = new Run(endpoint, settings, log);
  const stop = () => run.stop();
  const names = signal ? [] : SIGNALS;
  signal?.addEventListener('abort', stop);
  for (const name of names) process.on(name, stop);
  try {
    await run.untilStopped();
  } finally {
    signal?.removeEventListener('abort', stop);
    for (const name of names) process.off(name, stop);
  }
}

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
   * @param {Settings} settings
   * @param {(message: string) => void} log
   */
  constructor(endpoint, settings, log) {
    const fail = (/** @type {unknown} */ error) => this.#fail(error);
    this.#settings = settings;
    this.#courier = new Courier(endpoint, settings, log, fail);
    this.#intake = new Intake(settings.size);
    this.#slots = new Slots(settings, this.#courier, log, fail);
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
    for (;;) {
      await this.#slots.available();
      if (this.#stopping.signal.aborted) return;
      await this.#start(await this.#courier.receive(this.#intake.count(this.#slots.free)));
    }
  }

  /** @param {import('./courier.js').Held[]} held */
  async #start(held) {
    const { free } = this.#slots;
    const { groups, surplus } = this.#intake.split(held, free);
    for (const one of surplus) this.#courier.settle(one, GIVE_BACK);
    for (const [index, group] of groups.entries()) {
      // The groups in between start together with the first.
      if (index === 0 || index >= free) {
        await this.#slots.available();
        await this.#courier.confirmRetried();
      }
      this.#slots.start(group);
    }
  }
}
