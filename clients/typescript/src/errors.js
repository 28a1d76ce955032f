// The errors that the library throws, and the three that a handler can throw.
'use strict';

const { inspect } = require('node:util');

/** A request failed, or a worker can't go on. */
class QueueError extends Error {
  /**
   * @param {string} message
   * @param {{ status?: number | undefined, code?: string, retryable?: boolean, cause?: unknown }} [details]
   */
  constructor(message, { status, code = '', retryable = false, cause } = {}) {
    super(message, cause === undefined ? {} : { cause });
    this.name = 'QueueError';
    /** The HTTP status, if there was a response. */
    this.status = status;
    /** The server's error code, such as `E_UNAUTHORIZED`, or '' if there is none. */
    this.code = code;
    /** Whether the same request may succeed later. */
    this.retryable = retryable;
  }
}

/** `publishMany` failed after it had stored some of the jobs. */
class PartialPublish extends QueueError {
  /**
   * @param {string[]} ids
   * @param {QueueError} cause
   */
  constructor(ids, cause) {
    const { status, code, retryable } = cause;
    super(`after ${ids.length} stored jobs, ${cause.message}`, { status, code, retryable, cause });
    this.name = 'PartialPublish';
    /** The IDs of the stored jobs, which are the first `ids.length` of the input. */
    this.ids = ids;
  }
}

/** Throw this in a handler when retrying won't help. The job becomes a dead letter with this message. */
class Permanent extends Error {
  /**
   * @param {string} message
   * @param {{ cause?: unknown }} [options]
   */
  constructor(message, options) {
    super(message, options);
    this.name = 'Permanent';
  }
}

/** Throw this in a handler to choose the delay before the next attempt. It counts as a failed attempt. */
class RetryAfter extends Error {
  /**
   * @param {number} delayMs
   * @param {string | { message?: string, pauseKey?: boolean, cause?: unknown }} [options] A string is the message. The log
   *   and `onError` also get the `cause`.
   * @param {{ pauseKey?: boolean, cause?: unknown }} [more] The options that follow a message, as with `Error`.
   */
  constructor(delayMs, options = {}, more = {}) {
    const { message, pauseKey = false, cause } = typeof options === 'string' ? { ...more, message: options } : options;
    super(message ?? `the handler asked for a retry after ${delayMs} ms`, cause === undefined ? {} : { cause });
    this.name = 'RetryAfter';
    /** The delay before the next attempt. */
    this.delayMs = checkedDelay(delayMs);
    /** Whether the other jobs of its key wait as long. The Channel needs a limit for each key. */
    this.pauseKey = pauseKey;
  }
}

/** Throw this in a handler to postpone the job. It's not a failure, so it uses no attempt. */
class Snooze extends Error {
  /**
   * @param {number} delayMs
   * @param {{ pauseKey?: boolean }} [options]
   */
  constructor(delayMs, { pauseKey = false } = {}) {
    super(`the handler postponed the job by ${delayMs} ms`);
    this.name = 'Snooze';
    /** The delay before the job comes again. */
    this.delayMs = checkedDelay(delayMs);
    /** Whether the other jobs of its key wait as long, as after a 429. The Channel needs a limit for each key. */
    this.pauseKey = pauseKey;
  }
}

/** @param {number} delayMs */
function checkedDelay(delayMs) {
  if (!Number.isFinite(delayMs)) {
    throw new RangeError(`the delay must be a number of milliseconds, not ${inspect(delayMs)}`);
  }
  return Math.max(0, delayMs);
}

module.exports = { PartialPublish, Permanent, QueueError, RetryAfter, Snooze };
