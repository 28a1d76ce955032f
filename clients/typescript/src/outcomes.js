// Turns what a handler returned or threw into an outcome for each of its jobs.
import { inspect, types } from 'node:util';

import { Permanent, RetryAfter } from './errors.js';

const LONGEST_DELAY_MS = 600_000;
const ERROR_CHARACTERS = 1000; // A dead letter keeps less, and the log has the whole error.

/** @typedef {import('./network/receipts.js').Action} Action */
/** @typedef {import('./network/receiver.js').Delivery} Delivery */

/** @type {Action} */
const FINISH = { verb: 'finish' };

/** @type {Action} */
export const GIVE_BACK = { verb: 'requeue', keepsAttempt: true };

/**
 * Only the jobs that a batch handler names fail.
 *
 * @param {Delivery[]} jobs
 * @param {unknown} failures
 * @param {string} prefix It goes in front of each error's text.
 * @param {(message: string) => void} log
 * @returns {Action[]}
 */
export function afterReturn(jobs, failures, prefix, log) {
  if (failures === undefined || failures === null) return jobs.map(() => FINISH);
  if (!types.isMap(failures) || [...failures.keys()].some((id) => !jobs.some((job) => job.id === id))) {
    // Finishing the batch could lose a job that the handler meant to fail.
    return afterError(
      jobs,
      'a batch handler must return nothing, or a Map whose keys are IDs of its jobs',
      prefix,
      log,
    );
  }
  return jobs.flatMap((job) => {
    const error = failures.get(job.id);
    return error === undefined || error === null ? FINISH : afterError([job], error, prefix, log);
  });
}

/**
 * All the jobs fail, with equal outcomes so that they share a request.
 *
 * @param {Delivery[]} jobs
 * @param {unknown} error
 * @param {string} prefix
 * @param {(message: string) => void} log
 * @returns {Action[]}
 */
export function afterError(jobs, error, prefix, log) {
  const { id, topic, attempts } = /** @type {Delivery} */ (jobs[0]);
  const which = `${jobs.length === 1 ? `job ${id}` : `a batch of ${jobs.length} jobs`} of "${topic}"`;
  const text = (prefix + describe(error)).slice(0, ERROR_CHARACTERS);

  // In a batch, we can't tell which job is the bad one. Each comes back alone, and then we can.
  if (error instanceof Permanent && jobs.length === 1) {
    log(`${which} failed permanently: ${text}`);
    return [{ verb: 'reject', error: text }];
  }
  if (!(error instanceof RetryAfter)) {
    log(`${which} failed on attempt ${attempts}: ${prefix}${typeof error === 'string' ? error : inspect(error)}`);
  }
  const delayMs = Math.ceil(error instanceof RetryAfter ? error.delayMs : retryDelayMs(attempts));
  return jobs.map(() => ({ verb: 'requeue', error: text, delayMs: Math.min(delayMs, Number.MAX_SAFE_INTEGER) }));
}

/** @param {number} attempts */
function retryDelayMs(attempts) {
  return Math.min(1000 * 2 ** (attempts - 1), LONGEST_DELAY_MS) * (0.8 + 0.4 * Math.random());
}

/** @param {unknown} error */
function describe(error) {
  if (typeof error === 'string') return error;
  if (error instanceof Permanent || error instanceof RetryAfter) return error.message;
  if (!(error instanceof Error)) return inspect(error);
  // When fetch() fails, only the cause says why.
  const cause = error.cause instanceof Error ? ` (${error.cause.message || error.cause.name})` : '';
  return `${error.name}: ${error.message}${cause}`;
}
