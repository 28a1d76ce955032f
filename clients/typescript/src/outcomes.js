// Turns what a handler returned or threw into an outcome for each of its jobs.
'use strict';

const { inspect, types } = require('node:util');

const { details, summary } = require('./error-text.js');
const { Permanent, RetryAfter, Snooze } = require('./errors.js');

const LONGEST_DELAY_MS = 600_000;
const ERROR_CHARACTERS = 1000; // A dead letter keeps less, and the log has the whole error.

/** @typedef {import('./network/receipts.js').Action} Action */
/** @typedef {import('./api.js').Job} Job */

/** @type {Action} */
const FINISH = { verb: 'finish' };

/** @type {Action} */
const GIVE_BACK = { verb: 'requeue', keepsAttempt: true };

class Judge {
  #settings;
  #log;

  /**
   * @param {import('./settings.js').Settings} settings
   * @param {import('./log.js').Log} log
   */
  constructor(settings, log) {
    this.#settings = settings;
    this.#log = log;
  }

  /**
   * Only the jobs that a batch handler names fail.
   *
   * @param {Job[]} jobs
   * @param {unknown} failures
   * @param {boolean} timedOut
   * @returns {Action[]}
   */
  afterReturn(jobs, failures, timedOut) {
    // A handler that obeys its cancellation returns without having done its work.
    if (timedOut) return this.afterError(jobs, new DOMException('the handler returned too late', 'TimeoutError'), true);
    if (failures === undefined || failures === null) return jobs.map(() => FINISH);
    if (!types.isMap(failures) || [...failures.keys()].some((id) => !jobs.some((job) => job.id === id))) {
      // Finishing the batch could lose a job that the handler meant to fail.
      const mistake = new TypeError('a batch handler must return nothing, or a Map whose keys are IDs of its jobs');
      return this.afterError(jobs, mistake, false);
    }
    return jobs.flatMap((job) => {
      const error = failures.get(job.id);
      return error === undefined || error === null ? FINISH : this.afterError([job], error, false);
    });
  }

  /**
   * All the jobs get equal outcomes, so that they share a request.
   *
   * @param {Job[]} jobs
   * @param {unknown} error
   * @param {boolean} timedOut
   * @returns {Action[]}
   */
  afterError(jobs, error, timedOut) {
    if (error instanceof Snooze && !timedOut) return jobs.map(() => ({ ...GIVE_BACK, ...delayAsAsked(error) }));

    const first = /** @type {Job} */ (jobs[0]);
    const prefix = timedOut ? `timed out after ${this.#settings.timeoutMs / 1000} s: ` : '';
    const text = (prefix + summary(error)).slice(0, ERROR_CHARACTERS);
    // In a batch, we can't tell which job is the permanently bad one. Each comes back alone, and then we can.
    const rejected = error instanceof Permanent && jobs.length === 1;
    if (rejected || first.lastAttempt) {
      for (const job of jobs) {
        const failed = `job ${job.id} of "${job.topic}" failed permanently on attempt ${job.attempts}`;
        this.#log.error(`${failed}: ${prefix}${details(error)}`, job);
      }
    } else {
      const which = jobs.length === 1 ? `job ${first.id}` : `a batch of ${jobs.length} jobs`;
      this.#log.warn(`${which} of "${first.topic}" failed on attempt ${first.attempts}: ${prefix}${details(error)}`);
    }
    for (const job of jobs) void this.#report(job, error);

    if (rejected) return [{ verb: 'reject', error: text }];
    const delay = error instanceof RetryAfter ? delayAsAsked(error) : { delayMs: whole(this.#backoffMs(first, error)) };
    return jobs.map(() => ({ verb: 'requeue', error: text, ...delay }));
  }

  /**
   * @param {Job} job
   * @param {unknown} error
   */
  #backoffMs(job, error) {
    const { backoff = retryDelayMs } = this.#settings;
    try {
      const delayMs = backoff(job.attempts, error);
      if (Number.isFinite(delayMs)) return Math.max(0, delayMs);
      throw new RangeError(`it must return a number of milliseconds, not ${inspect(delayMs)}`);
    } catch (failure) {
      this.#log.error(`backoff failed for job ${job.id}, so it gets the default delay: ${details(failure)}`, job);
      return retryDelayMs(job.attempts);
    }
  }

  /**
   * @param {Job} job
   * @param {unknown} error
   */
  async #report(job, error) {
    try {
      await this.#settings.onError?.(job, error);
    } catch (failure) {
      this.#log.error(`onError failed for job ${job.id}: ${details(failure)}`, job);
    }
  }
}

/** @param {RetryAfter | Snooze} wish */
function delayAsAsked({ delayMs, pauseKey }) {
  return { delayMs: whole(delayMs), pausesKey: pauseKey && delayMs > 0 };
}

/** @param {number} attempts */
function retryDelayMs(attempts) {
  return Math.min(1000 * 2 ** (attempts - 1), LONGEST_DELAY_MS) * (0.8 + 0.4 * Math.random());
}

/** @param {number} ms */
function whole(ms) {
  return Math.min(Math.ceil(ms), Number.MAX_SAFE_INTEGER);
}

module.exports = { GIVE_BACK, Judge };
