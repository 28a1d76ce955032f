// A worker's options, checked and with their defaults.
'use strict';

const { inspect, types } = require('node:util');

const NO_GENERATORS = 'a handler must not be or return a generator, because its code would never run';

/** The most jobs in one response, and the most receipts in one request. */
const BATCH_LIMIT = 100;

/** How long a handler may ignore its timeout. */
const STUCK_MS = 10_000;

/** @typedef {import('./api.js').Job} Job */

/**
 * @typedef {object} Settings
 * @property {string[]} topics
 * @property {string} channel
 * @property {number} concurrency
 * @property {number} timeoutMs
 * @property {number} graceMs
 * @property {import('./api.js').WorkerOptions['onError']} onError
 * @property {import('./api.js').WorkerOptions['backoff']} backoff
 * @property {number} size The most jobs in one call of the handler.
 * @property {(jobs: Job[]) => unknown} handler A handler of single jobs is wrapped to look like one of batches.
 */

/**
 * @param {import('./api.js').WorkerOptions} options
 * @param {import('./api.js').Handler} handler
 */
function singleSettings(options, handler) {
  const settings = checked(options, 1, handler);
  const handleOne = async (/** @type {Job[]} */ [job]) => {
    // A batch handler needs no such check, since anything but a Map fails its jobs.
    if (types.isGeneratorObject(await handler(/** @type {Job} */ (job)))) throw new TypeError(NO_GENERATORS);
  };
  return { ...settings, handler: handleOne };
}

/**
 * @param {import('./api.js').BatchWorkerOptions} options
 * @param {import('./api.js').BatchHandler} handler
 */
function batchSettings({ size = BATCH_LIMIT, ...options }, handler) {
  return { ...checked(options, size, handler), handler };
}

/**
 * @param {import('./api.js').WorkerOptions} options
 * @param {number} size
 * @param {unknown} handler
 * @returns {Omit<Settings, 'handler'>}
 */
function checked(options, size, handler) {
  refuseUnknown(options, ['topics', 'channel', 'concurrency', 'timeoutMs', 'graceMs', 'onError', 'backoff']);
  const { channel, concurrency = 8, timeoutMs = 600_000, graceMs = 20_000, onError, backoff } = options;
  const topics = [options.topics].flat();
  if (topics.length === 0 || topics.some((topic) => typeof topic !== 'string')) {
    throw new TypeError('topics must name at least one Topic');
  }
  if (typeof channel !== 'string') throw new TypeError('channel must name a Channel');
  checkHandler(handler);
  if (backoff !== undefined && (typeof backoff !== 'function' || types.isAsyncFunction(backoff))) {
    throw new TypeError(`backoff must be a plain function that returns milliseconds, not ${inspect(backoff)}`);
  }
  if (onError !== undefined && typeof onError !== 'function') {
    throw new TypeError(`onError must be a function, not ${typeof onError}`);
  }
  if (!Number.isInteger(concurrency) || concurrency < 1) {
    throw new RangeError(`concurrency must be a whole number of at least 1, not ${inspect(concurrency)}`);
  }
  if (typeof timeoutMs !== 'number' || !(timeoutMs > 0)) throw new RangeError('timeoutMs must be a positive number');
  if (typeof graceMs !== 'number' || !(graceMs >= 0))
    throw new RangeError('graceMs must be a number, and not negative');
  if (!Number.isInteger(size) || size < 1 || size > BATCH_LIMIT) {
    throw new RangeError(`size must be a whole number from 1 to ${BATCH_LIMIT}, not ${inspect(size)}`);
  }
  return { topics, channel, concurrency, timeoutMs, graceMs, onError, backoff, size };
}

/** @param {unknown} handler */
function checkHandler(handler) {
  if (typeof handler !== 'function') throw new TypeError(`the handler must be a function, not ${typeof handler}`);
  if (types.isGeneratorFunction(handler)) throw new TypeError(NO_GENERATORS);
}

/**
 * JavaScript has no compiler to catch `{ delay: 1000 }`, which would otherwise run the job at once.
 *
 * @param {object} options
 * @param {string[]} known
 */
function refuseUnknown(options, known) {
  if (typeof options !== 'object') throw new TypeError(`expected an object with the options ${known.join(', ')}`);
  const unknown = Object.keys(options).find((key) => !known.includes(key));
  if (unknown) throw new TypeError(`there is no option "${unknown}", only ${known.join(', ')}`);
}

module.exports = { BATCH_LIMIT, STUCK_MS, batchSettings, checkHandler, refuseUnknown, singleSettings };
