// Runs handlers, and frees the slot of one that hangs.
import { QueueError } from './errors.js';
import { ReceivedJob } from './job.js';
import { GIVE_BACK, afterError, afterReturn } from './outcomes.js';
import { STUCK_MS } from './settings.js';
import { Condition, LONGEST_TIMER_MS } from './waiting.js';

/** @typedef {import('./courier.js').Held} Held */
/** @typedef {import('./network/receipts.js').Action} Action */

/**
 * One call of the handler. Whoever removes it from the running calls settles its jobs.
 *
 * @typedef {object} Call
 * @property {Held[]} held
 * @property {AbortController} controller
 * @property {NodeJS.Timeout} timer
 * @property {string} prefix What goes in front of an error's text once the call has timed out.
 */

export class Slots {
  #settings;
  #courier;
  #log;
  #fail;
  #changed = new Condition();
  /** @type {Set<Call>} */
  #running = new Set();
  /** @type {Set<Call>} */
  #stuck = new Set();
  #unfinished = 0; // Unlike #running, this includes handlers that are stuck or interrupted.
  #interrupted = false;

  /**
   * @param {import('./settings.js').Settings} settings
   * @param {import('./courier.js').Courier} courier
   * @param {(message: string) => void} log
   * @param {(error: unknown) => void} fail Stops the worker.
   */
  constructor(settings, courier, log, fail) {
    this.#settings = settings;
    this.#courier = courier;
    this.#log = log;
    this.#fail = fail;
  }

  get free() {
    return this.#settings.concurrency - this.#running.size;
  }

  available() {
    return this.#changed.until(() => this.free > 0);
  }

  idle() {
    return this.#changed.until(() => this.#running.size === 0);
  }

  /** Resolves when the interrupted handlers have ended. */
  unwound() {
    return this.#changed.until(() => this.#unfinished === this.#stuck.size);
  }

  /**
   * Calls the handler in a free slot. After `interrupt`, it gives the jobs back instead.
   *
   * @param {Held[]} group
   */
  start(group) {
    const held = group.filter((one) => !one.lost);
    if (this.#interrupted || held.length === 0) {
      for (const one of held) this.#courier.settle(one, GIVE_BACK);
      return;
    }
    const timer = setTimeout(() => this.#timeOut(call), Math.min(this.#settings.timeoutMs, LONGEST_TIMER_MS));
    /** @type {Call} */
    const call = { held, controller: new AbortController(), timer, prefix: '' };
    const onLost = () => isLost(call) && call.controller.abort(new Error('the lease is lost'));
    for (const one of held) one.onLost = onLost;
    this.#running.add(call);
    this.#invoke(call).catch(this.#fail);
  }

  /** Aborts every handler, and gives its jobs back. */
  interrupt() {
    this.#interrupted = true;
    for (const call of this.#running) {
      this.#log(`shutting down, so giving back job ${call.held.map(({ delivery }) => delivery.id).join(', ')}`);
      this.#end(call, (jobs) => jobs.map(() => GIVE_BACK));
      call.controller.abort(new Error('the worker is shutting down'));
    }
  }

  /** @param {Call} call */
  async #invoke(call) {
    const { handler, timeoutMs } = this.#settings;
    const deadline = Date.now() + timeoutMs;
    this.#unfinished += 1;
    try {
      const failures = await handler(
        call.held.map(({ delivery }) => new ReceivedJob(delivery, deadline, call.controller)),
      );
      this.#end(call, (jobs) => afterReturn(jobs, failures, call.prefix, this.#log));
    } catch (error) {
      this.#end(call, (jobs) => afterError(jobs, error, call.prefix, this.#log));
    } finally {
      this.#unfinished -= 1;
      this.#stuck.delete(call);
      this.#changed.notify();
    }
  }

  /** @param {Call} call */
  #timeOut(call) {
    call.prefix = `timed out after ${this.#settings.timeoutMs / 1000} s: `;
    call.timer = setTimeout(() => this.#abandon(call), STUCK_MS);
    call.controller.abort(new DOMException('the job timed out', 'TimeoutError'));
  }

  /** @param {Call} call */
  #abandon(call) {
    this.#stuck.add(call);
    if (this.#stuck.size >= this.#settings.concurrency) {
      this.#fail(
        new QueueError(`${this.#stuck.size} handlers are stuck after their timeout, so this process needs a restart`),
      );
    }
    this.#end(call, (jobs) =>
      afterError(jobs, 'the handler is stuck, and ignores its cancellation', call.prefix, this.#log),
    );
  }

  /**
   * Frees the call's slot and settles its jobs, unless that has happened already.
   *
   * @param {Call} call
   * @param {(jobs: import('./network/receiver.js').Delivery[]) => Action[]} judge
   */
  #end(call, judge) {
    if (!this.#running.has(call)) return;
    const outcomes = isLost(call) ? [] : judge(call.held.map(({ delivery }) => delivery));
    outcomes.forEach((outcome, index) => this.#courier.settle(/** @type {Held} */ (call.held[index]), outcome));
    clearTimeout(call.timer);
    this.#running.delete(call);
    this.#changed.notify();
  }
}

/** @param {Call} call */
function isLost(call) {
  return call.held.every((one) => one.lost);
}
