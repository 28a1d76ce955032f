// A producer's requests, and what their responses mean.
'use strict';

const { randomUUID } = require('node:crypto');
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
 * @property {string} uniqueId
 * @property {number} framedBytes It counts a unique ID's length byte too, because a neighbour in the request may have one.
 */

/** @typedef {{ id: string, isDuplicate: boolean }} Stored */

/**
 * @param {string | Uint8Array} content
 * @param {import('./api.js').PublishOptions} attributes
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
  const key = attributes.key === undefined ? '' : checkedName('key', attributes.key);
  const uniqueId = attributes.uniqueId === undefined ? '' : checkedUniqueId(attributes.uniqueId);
  const traceparent = fittedTraceparent(attributes.traceparent);
  const framedBytes = 7 + Buffer.byteLength(key + traceparent + uniqueId) + Buffer.byteLength(body);
  return { body, key, traceparent, uniqueId, framedBytes };
}

/** @param {unknown} value */
function encodeJson(value) {
  const json = JSON.stringify(value);
  if (json === undefined) throw new TypeError(`cannot encode ${typeof value} as JSON`);
  return json;
}

/**
 * Returns a key or a unique ID as text. The Broker checks all but its length, which has to fit a byte.
 *
 * @param {string} option
 * @param {unknown} value
 */
function checkedName(option, value) {
  const text = Number.isSafeInteger(value) || typeof value === 'bigint' ? String(value) : value;
  if (typeof text !== 'string') {
    const found = text === null || typeof text === 'number' ? text : typeof text;
    throw new TypeError(`${option} must be a string, a safe integer or a bigint, not ${found}`);
  }
  const bytes = Buffer.byteLength(text);
  if (bytes < 1 || bytes > ATTRIBUTE_BYTES) {
    throw new RangeError(`${option} must have 1 to ${ATTRIBUTE_BYTES} bytes, not ${bytes}`);
  }
  return text;
}

/**
 * All lone surrogates are encoded alike, so different jobs would count as duplicates.
 *
 * @param {unknown} value
 */
function checkedUniqueId(value) {
  const text = checkedName('uniqueId', value);
  if (!text.isWellFormed()) throw new RangeError('uniqueId must be valid Unicode, but it has a lone surrogate');
  return text;
}

/**
 * A trace context never costs a job, so this only makes it fit. The Broker drops and counts an invalid or doubled one.
 *
 * @param {unknown} value
 */
function fittedTraceparent(value) {
  if (!value) return '';
  const texts = [value].flat().filter(Boolean);
  const text = texts.map((each) => (typeof each === 'string' ? each : '?')).join(',');
  return text.slice(0, ATTRIBUTE_BYTES).replace(/[^ -~]/g, '?');
}

/** @param {Encoded} job */
function isPlain(job) {
  return job.key === '' && job.traceparent === '' && job.uniqueId === '';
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
 * Even a single job has its key and its unique ID in the body. URLs end up in logs, and an old Broker would ignore a
 * unique ID in the query, whereas it refuses this form.
 *
 * @param {string} topic
 * @param {Encoded[]} jobs
 * @param {number} [delayMs]
 * @param {boolean} [replace]
 * @returns {Request}
 */
function publish(topic, jobs, delayMs = 0, replace = false) {
  /** @type {import('./transport.js').Query} */
  const query = delayMs > 0 ? { topic, defer: String(delayMs) } : { topic };
  const id = randomUUID();
  if (jobs.length === 1 && jobs[0] && isPlain(jobs[0])) return { path: '/pub', query, body: jobs[0].body, id };
  const withUniqueIds = hasUniqueIds(jobs);
  query.binary = withUniqueIds ? 'unique' : 'attributes';
  if (replace) query.replace = 'true';
  return { path: '/mpub', query, body: frame(jobs, withUniqueIds), id };
}

/** @param {Encoded[]} jobs */
function hasUniqueIds(jobs) {
  return jobs.some((job) => job.uniqueId !== '');
}

/**
 * @param {Encoded[]} jobs
 * @param {boolean} withUniqueIds
 */
function frame(jobs, withUniqueIds) {
  const out = Buffer.allocUnsafe(jobs.reduce((bytes, job) => bytes + job.framedBytes, HEADER_BYTES));
  let offset = out.writeUInt32BE(jobs.length, out.writeUInt32BE(0));
  for (const { body, key, traceparent, uniqueId } of jobs) {
    const start = offset;
    offset += 4;
    offset = writeAttribute(out, traceparent, writeAttribute(out, key, offset));
    if (withUniqueIds) offset = writeAttribute(out, uniqueId, offset);
    offset += typeof body === 'string' ? out.write(body, offset) : body.copy(out, offset);
    out.writeUInt32BE(offset - start - 4, start);
  }
  return out.subarray(0, offset);
}

/**
 * Writes the text after its length, and returns the next offset.
 *
 * @param {Buffer} out
 * @param {string} text
 * @param {number} offset
 */
function writeAttribute(out, text, offset) {
  const bytes = text ? out.write(text, offset + 1) : 0;
  out[offset] = bytes;
  return offset + 1 + bytes;
}

/**
 * Without unique IDs, the response names the first ID, and the others count up from it.
 *
 * @param {Response} response
 * @param {Encoded[]} jobs
 * @returns {Stored[]}
 */
function stored(response, jobs) {
  if (!hasUniqueIds(jobs)) {
    let next = BigInt(`0x${header(response, 'X-RustQueue-Message-Id')}`);
    return jobs.map(() => ({ id: (next++).toString(16).padStart(16, '0'), isDuplicate: false }));
  }
  const { ids, duplicates } = JSON.parse(response.body.toString());
  if (ids.length !== jobs.length) throw new Error(`it has ${ids.length} IDs for ${jobs.length} jobs`);
  const all = ids.map((/** @type {string} */ id) => ({ id, isDuplicate: false }));
  for (const index of duplicates) all[index].isDuplicate = true;
  return all;
}

/**
 * @param {Response} response
 * @returns {import('./api.js').CancelResult}
 */
function cancelResult(response) {
  return JSON.parse(response.body.toString()).results[0].result;
}

/** @param {Response} response */
function whereabouts(response) {
  const found = JSON.parse(response.body.toString());
  if (found.status === 'elsewhere') {
    throw new QueueError("the job is on a Broker that this URL doesn't reach. Use the URL of its cluster's proxy");
  }
  return found;
}

/**
 * @param {Response} response
 * @returns {Map<string, import('./api.js').JobState>}
 */
function states(response) {
  const found = new Map();
  for (const each of whereabouts(response).channels ?? []) found.set(each.channel, stateOf(each));
  return found;
}

/**
 * @param {any} channel
 * @returns {import('./api.js').JobState}
 */
function stateOf(channel) {
  return channel.cancelled ? 'cancelled' : (channel.redriven_state ?? channel.state);
}

/** @param {unknown} error */
function isUnknownJob(error) {
  return error instanceof QueueError && error.code === 'E_MESSAGE_NOT_FOUND';
}

module.exports = {
  REQUEST_BYTES,
  cancelResult,
  checkedUniqueId,
  chunks,
  deferMs,
  encode,
  encodeJson,
  isPlain,
  isUnknownJob,
  publish,
  stateOf,
  states,
  stored,
  whereabouts,
};
