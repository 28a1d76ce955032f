// Runs handlers, and frees the slot of one that hangs.
'use strict';

const { AsyncResource } = require('node:async_hooks');

const { QueueError } = require('./errors.js');
const { gate } = require('./gate.js');
const { ReceivedJob } = require('./job.js');
const { GIVE_BACK, Judge } = require('./outcomes.js');
const { STUCK_MS } = require('./settings.js');
const { Condition, LONGEST_TIMER_MS, sharedNow } = require('./waiting.js');

/** @typedef {import('./courier.js').Held} Held */
/** @typedef {import('./network/receipts.js').Action} Action */

/**
 * One call of the handler. Whoever removes it from the running calls settles its jobs.
 *
 * @typedef {object} Call
 * @property {Held[]} held
 * @property {import('./api.js').Job[]} jobs
 * @property {AbortController} controller
 * @property {NodeJS.Timeout} timer
 * @property {number} timesOutAt On the clock of `performance.now()`, since a blocking handler also delays the timer.
 */

class Slots {
  #settings;
  #courier;
  #ahead;
  #log;
  #judge;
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
   * @param {import('./ahead.js').Ahead} ahead
   * @param {import('./log.js').Log} log
   * @param {(error: unknown) => void} fail Stops the worker.
   */
  constructor(settings, courier, ahead, log, fail) {
    this.#settings = settings;
    this.#courier = courier;
    this.#ahead = ahead;
    this.#log = log;
    this.#judge = new Judge(settings, log);
    this.#fail = fail;
  }

  get free() {
    return this.#settings.concurrency - this.#running.size;
  }

  /**
   * Checks the condition whenever a slot becomes free, and after `wake`.
   *
   * @param {() => boolean} holds
   */
  until(holds) {
    return this.#changed.until(holds);
  }

  wake() {
    this.#changed.notify();
  }

  idle() {
    return this.#changed.until(() => this.#running.size === 0);
  }

  /** Resolves when the interrupted handlers have ended. */
  unwound() {
    return this.#changed.until(() => this.#unfinished === this.#stuck.size);
  }

  /**
   * Calls the handler in a free slot, and resolves when that has ended.
   *
   * @param {Held} held
   */
  runAlone(held) {
    const call = this.start([held], true);
    return this.#changed.until(() => !call || !this.#running.has(call));
  }

  /**
   * Calls the handler in a free slot. After `interrupt`, or while another job runs alone, it gives the jobs back instead.
   *
   * @param {Held[]} group
   * @param {boolean} [alone]
   */
  start(group, alone = false) {
    const held = group.filter((one) => this.#courier.mayStart(one));
    if (this.#interrupted || held.length === 0 || !gate.enter(alone)) {
      for (const one of held) this.#courier.settle(one, GIVE_BACK);
      return undefined;
    }
    const { timeoutMs } = this.#settings;
    const timer = setTimeout(() => this.#timeOut(call), Math.min(timeoutMs, LONGEST_TIMER_MS));
    const controller = new AbortController();
    const deadline = Date.now() + timeoutMs;
    const jobs = held.map(({ delivery }) => new ReceivedJob(delivery, deadline, controller));
    /** @type {Call} */
    const call = { held, jobs, controller, timer, timesOutAt: performance.now() + timeoutMs };
    const onLost = () => isLost(call) && controller.abort(new Error('the lease is lost'));
    for (const one of held) one.onLost = onLost;
    this.#running.add(call);
    this.#ahead.begin(call, sharedNow());
    // What a handler puts into an AsyncLocalStorage with enterWith() must not reach the next job.
    new AsyncResource('rustqueue').runInAsyncScope(() => this.#invoke(call).catch(this.#fail));
    return call;
  }

  /** Aborts every handler, and gives its jobs back. */
  interrupt() {
    this.#interrupted = true;
    for (const call of this.#running) {
      this.#log.warn(`shutting down, so giving back job ${call.jobs.map(({ id }) => id).join(', ')}`);
      this.#end(call, () => call.jobs.map(() => GIVE_BACK));
      call.controller.abort(new Error('the worker is shutting down'));
    }
  }

  /** @param {Call} call */
  async #invoke(call) {
    this.#unfinished += 1;
    try {
      const failures = await this.#settings.handler([...call.jobs]);
      this.#end(call, (timedOut) => this.#judge.afterReturn(call.jobs, failures, timedOut));
    } catch (error) {
      this.#end(call, (timedOut) => this.#judge.afterError(call.jobs, error, timedOut));
    } finally {
      this.#unfinished -= 1;
      this.#stuck.delete(call);
      this.#changed.notify();
    }
  }

  /** @param {Call} call */
  #timeOut(call) {
    call.timesOutAt = 0; // A timer can fire a little early.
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
    const stuck = new DOMException('the handler is stuck, and ignores its cancellation', 'TimeoutError');
    this.#end(call, () => this.#judge.afterError(call.jobs, stuck, true));
  }

  /**
   * Frees the call's slot and settles its jobs, unless that has happened already.
   *
   * @param {Call} call
   * @param {(timedOut: boolean) => Action[]} judge
   */
  #end(call, judge) {
    if (!this.#running.has(call)) return;
    const outcomes = isLost(call) ? [] : judge(performance.now() >= call.timesOutAt);
    outcomes.forEach((outcome, index) => this.#courier.settle(/** @type {Held} */ (call.held[index]), outcome));
    clearTimeout(call.timer);
    this.#running.delete(call);
    this.#ahead.end(call, sharedNow());
    gate.leave();
    this.#changed.notify();
  }
}

/** @param {Call} call */
function isLost(call) {
  return call.held.every((one) => one.lost);
}

module.exports = { Slots };
