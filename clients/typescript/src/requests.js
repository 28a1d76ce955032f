// A producer's requests, and what their responses mean.
'use strict';

const { inspect } = require('node:util');

const { QueueError } = require('./errors.js');
const { header } = require('./transport.js');

// With its framing, a request fits the default limit of nginx, and stays well below those of a Broker.
const REQUEST_BYTES = 1 << 20;
const REQUEST_JOBS = 10_000;
const HEADER_BYTES = 8;
const ATTRIBUTE_BYTES = 128;

/** @typedef {import('./transport.js').Request} Request */
/** @typedef {import('./transport.js').Response} Response */

/**
 * @typedef {object} Encoded
 * @property {string | Buffer} body Text is encoded straight into its request.
 * @property {string} key
 * @property {string} traceparent
 * @property {number} framedBytes
 */

/**
 * @param {string | Uint8Array} content
 * @param {import('./api.js').Attributes} attributes
 * @returns {Encoded}
 */
function encode(content, attributes) {
  if (typeof content !== 'string' && !ArrayBuffer.isView(content)) {
    throw new TypeError(
      `a body must be a string or a Uint8Array, not ${typeof content}. Use publishJson for other values`,
    );
  }
  const body =
    typeof content === 'string' ? content : Buffer.from(content.buffer, content.byteOffset, content.byteLength);
  const isNumber = Number.isSafeInteger(attributes.key) || typeof attributes.key === 'bigint';
  const key = checkedKey(isNumber ? String(attributes.key) : attributes.key);
  const traceparent = fittedTraceparent(attributes.traceparent);
  return { body, key, traceparent, framedBytes: 6 + Buffer.byteLength(key + traceparent) + Buffer.byteLength(body) };
}

/** @param {unknown} text */
function checkedKey(text) {
  if (text === undefined) return '';
  if (typeof text !== 'string') throw new TypeError(`key must be a string, not ${text === null ? text : typeof text}`);
  const bytes = Buffer.byteLength(text);
  if (bytes < 1 || bytes > ATTRIBUTE_BYTES) {
    throw new RangeError(`key must have 1 to ${ATTRIBUTE_BYTES} bytes, not ${bytes}`);
  }
  return text;
}

/**
 * A trace context never costs a job, so this only makes it fit. The Broker drops and counts an invalid or doubled one.
 *
 * @param {unknown} value
 */
function fittedTraceparent(value) {
  const texts = [value].flat().filter(Boolean);
  const text = texts.map((each) => (typeof each === 'string' ? each : '?')).join(',');
  return text.slice(0, ATTRIBUTE_BYTES).replace(/[^ -~]/g, '?');
}

/** @param {Encoded} job */
function isPlain(job) {
  return job.key === '' && job.traceparent === '';
}

/**
 * Splits items into those of each request. The first job of a request always fits.
 *
 * @template T
 * @param {Iterable<T>} items
 * @param {(item: T) => number} framedBytes
 * @returns {Generator<T[], undefined>}
 */
function* chunks(items, framedBytes) {
  let chunk = [];
  let bytes = HEADER_BYTES;
  for (const item of items) {
    if (chunk.length === REQUEST_JOBS || (chunk.length > 0 && bytes + framedBytes(item) > REQUEST_BYTES)) {
      yield chunk;
      chunk = [];
      bytes = HEADER_BYTES;
    }
    chunk.push(item);
    bytes += framedBytes(item);
  }
  if (chunk.length > 0) yield chunk;
}

/**
 * Rounds up, so that no job runs early. A negative delay means now.
 *
 * @param {number} delayMs
 */
function deferMs(delayMs = 0) {
  if (!Number.isFinite(delayMs))
    throw new RangeError(`delayMs must be a number of milliseconds, not ${inspect(delayMs)}`);
  return Math.max(0, Math.ceil(delayMs));
}

/**
 * A key goes into the body even for a single job, because URLs end up in logs.
 *
 * @param {string} topic
 * @param {Encoded[]} jobs
 * @param {number} [delayMs]
 * @returns {Request}
 */
function publish(topic, jobs, delayMs = 0) {
  const query = delayMs > 0 ? { topic, defer: String(delayMs) } : { topic };
  if (jobs.length === 1 && jobs[0] && isPlain(jobs[0])) return { path: '/pub', query, body: jobs[0].body };
  return { path: '/mpub', query: { ...query, binary: 'attributes' }, body: frame(jobs) };
}

/** @param {Encoded[]} jobs */
function frame(jobs) {
  const out = Buffer.allocUnsafe(jobs.reduce((bytes, job) => bytes + job.framedBytes, HEADER_BYTES));
  let offset = out.writeUInt32BE(jobs.length, out.writeUInt32BE(0));
  for (const { body, key, traceparent, framedBytes } of jobs) {
    offset = out.writeUInt32BE(framedBytes - 4, offset);
    for (const text of [key, traceparent]) {
      const bytes = text ? out.write(text, offset + 1) : 0;
      offset = out.writeUInt8(bytes, offset) + bytes;
    }
    offset += typeof body === 'string' ? out.write(body, offset) : body.copy(out, offset);
  }
  return out.subarray(0, offset);
}

/**
 * The response names the first ID, and the others count up from it.
 *
 * @param {Response} response
 * @param {number} count
 */
function ids(response, count) {
  let next = BigInt(`0x${header(response, 'X-RustQueue-Message-Id')}`);
  const all = [];
  while (all.length < count) all.push((next++).toString(16).padStart(16, '0'));
  return all;
}

/**
 * @param {Response} response
 * @returns {import('./api.js').CancelResult}
 */
function cancelResult(response) {
  return JSON.parse(response.body.toString()).results[0].result;
}

/**
 * @param {Response} response
 * @returns {Map<string, import('./api.js').JobState>}
 */
function states(response) {
  const { status, channels = [] } = JSON.parse(response.body.toString());
  if (status === 'elsewhere') {
    throw new QueueError("the job is on a Broker that this URL doesn't reach. Use the URL of its cluster's proxy");
  }
  const found = new Map();
  for (const each of channels)
    found.set(each.channel, each.cancelled ? 'cancelled' : (each.redriven_state ?? each.state));
  return found;
}

module.exports = { REQUEST_BYTES, cancelResult, chunks, deferMs, encode, ids, isPlain, publish, states };
