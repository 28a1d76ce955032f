// The entry point: publishes and cancels jobs, and makes workers.
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';

import { resolveEndpoint } from './endpoint.js';
import { PartialPublish, QueueError } from './errors.js';
import { Backoff, Warnings } from './retry.js';
import { batchSettings, refuseUnknown, singleSettings } from './settings.js';
import { Transport, header } from './transport.js';
import { runWorker } from './worker.js';

// One request of publishMany stays well below the limits of any Broker.
const CHUNK_BYTES = 1 << 20;
const CHUNK_JOBS = 10_000;
// Without a limit, Promise.all() over many publishes would open a connection for each.
const CONNECTIONS = 128;
// A new Topic has no Channel until a worker's receive reaches its Broker, so E_UNROUTED is retried for this long.
const UNROUTED_MS = 5000;

/** A connection to a queue. Make one and share it. It needs no closing, and doesn't keep the process alive. */
export class Client {
  #endpoint;
  #transport;
  #timeoutMs;
  #log;
  #warnings;

  /** @param {import('./api.js').ClientOptions} [options] */
  constructor(options = {}) {
    refuseUnknown(options, ['url', 'token', 'caFile', 'timeoutMs', 'logger']);
    const { timeoutMs = 70_000, logger = console } = options;
    if (typeof timeoutMs !== 'number' || !(timeoutMs > 0)) {
      throw new RangeError(`timeoutMs must be a positive number, not ${inspect(timeoutMs)}`);
    }
    this.#endpoint = resolveEndpoint(options);
    this.#transport = new Transport(this.#endpoint, CONNECTIONS);
    this.#timeoutMs = timeoutMs;
    this.#log = (/** @type {string} */ message) => logger.warn(`rustqueue: ${message}`);
    this.#warnings = new Warnings(this.#log);
  }

  /** The address that requests go to. */
  get url() {
    return this.#endpoint.url;
  }

  /**
   * Stores a job, and returns its ID once it's on disk. Network errors and overload are retried, so the job can be
   * stored twice.
   *
   * @param {string} topic
   * @param {string | Uint8Array} body
   * @param {{ delayMs?: number }} [options] No worker gets the job for `delayMs`. A negative delay means now.
   * @returns {Promise<string>}
   */
  async publish(topic, body, options = {}) {
    refuseUnknown(options, ['delayMs']);
    const { delayMs = 0 } = options;
    if (!Number.isFinite(delayMs)) {
      throw new RangeError(`delayMs must be a number of milliseconds, not ${inspect(delayMs)}`);
    }
    const delay = delayMs > 0 ? { defer: String(Math.ceil(delayMs)) } : undefined;
    return formatId(this.#firstId(await this.#post('/pub', { topic, ...delay }, encode(body))));
  }

  /**
   * Like `publish`, but encodes `value` as JSON.
   *
   * @param {string} topic
   * @param {unknown} value
   * @param {{ delayMs?: number }} [options]
   * @returns {Promise<string>}
   */
  async publishJson(topic, value, options) {
    const json = JSON.stringify(value);
    if (json === undefined) throw new TypeError(`cannot encode ${typeof value} as JSON`);
    return await this.publish(topic, json, options);
  }

  /**
   * Stores many jobs much faster than `publish`, and returns their IDs in order. A large input takes several requests.
   * If one fails after the first, `PartialPublish` has the IDs so far.
   *
   * @param {string} topic
   * @param {readonly (string | Uint8Array)[]} bodies
   * @param {undefined} [options] There are none. To delay jobs, use `publish` for each.
   * @returns {Promise<string[]>}
   */
  async publishMany(topic, bodies, options) {
    if (options !== undefined) throw new TypeError('publishMany takes no options. To delay jobs, use publish for each');
    if (!Array.isArray(bodies))
      throw new TypeError('publishMany takes an array of bodies. Use publish for a single one');
    /** @type {string[]} */
    const ids = [];
    try {
      for (const chunk of chunks(bodies.map(encode))) {
        const first = this.#firstId(await this.#post('/mpub', { topic, binary: 'true' }, frame(chunk)));
        ids.push(...chunk.map((_, index) => formatId(first + BigInt(index))));
      }
    } catch (error) {
      throw ids.length > 0 && error instanceof QueueError ? new PartialPublish(ids, error) : error;
    }
    return ids;
  }

  /**
   * Cancels a job in one Channel, or in all of them. A user's token needs `channel`.
   *
   * @param {string} topic
   * @param {string} id
   * @param {{ channel?: string }} [options]
   * @returns {Promise<import('./api.js').CancelResult>}
   */
  async cancel(topic, id, options = {}) {
    refuseUnknown(options, ['channel']);
    const { channel } = options;
    try {
      const response = await this.#post(
        '/topic/cancel',
        { topic, id, ...(channel === undefined ? {} : { channel }) },
        '',
      );
      return this.#transport.decoding(() => JSON.parse(response.body.toString()).results[0].result);
    } catch (error) {
      if (error instanceof QueueError && error.code === 'E_MESSAGE_NOT_FOUND') return 'unknown';
      throw error;
    }
  }

  /**
   * Makes a worker that calls `handler` for each job. Start it with `run()`.
   *
   * @param {import('./api.js').WorkerOptions} options
   * @param {import('./api.js').Handler} handler
   * @returns {import('./api.js').Worker}
   */
  worker(options, handler) {
    return this.#worker(singleSettings(options, handler));
  }

  /**
   * Like `worker`, but `handler` gets several jobs at once. It never waits for a batch to fill. Jobs that have been
   * delivered before arrive one at a time, so a bad job costs the rest of its batch only one attempt. A job that kills
   * the process also costs an attempt for each job in the other slots, every time.
   *
   * @param {import('./api.js').BatchWorkerOptions} options
   * @param {import('./api.js').BatchHandler} handler
   * @returns {import('./api.js').Worker}
   */
  batchWorker(options, handler) {
    return this.#worker(batchSettings(options, handler));
  }

  /**
   * @param {import('./settings.js').Settings} settings
   * @returns {import('./api.js').Worker}
   */
  #worker(settings) {
    return {
      run: async (options = {}) => {
        refuseUnknown(options, ['signal']);
        await runWorker(this.#endpoint, settings, this.#log, options.signal);
      },
    };
  }

  /**
   * @param {string} path
   * @param {import('./transport.js').Query} query
   * @param {Uint8Array | string} body
   */
  async #post(path, query, body) {
    if (typeof query.topic !== 'string') throw new TypeError(`the Topic must be a string, not ${query.topic}`);
    const deadline = performance.now() + this.#timeoutMs;
    const unroutedUntil = performance.now() + UNROUTED_MS;
    const backoff = new Backoff();
    let remainingMs = this.#timeoutMs;
    for (;;) {
      try {
        return await this.#transport.post(path, query, body, remainingMs);
      } catch (error) {
        const pauseMs = backoff.nextPauseMs();
        remainingMs = deadline - performance.now() - pauseMs;
        if (!(error instanceof QueueError) || remainingMs <= 0) throw error;
        const unrouted = error.code === 'E_UNROUTED' && performance.now() < unroutedUntil;
        if (!error.retryable && !unrouted) throw error;
        if (!unrouted) this.#warnings.retrying(path, error);
        await sleep(pauseMs);
      }
    }
  }

  /**
   * The response names the first ID, and the others count up from it.
   *
   * @param {import('./transport.js').Response} response
   */
  #firstId(response) {
    return this.#transport.decoding(() => BigInt(`0x${header(response, 'X-RustQueue-Message-Id')}`));
  }
}

/** @param {bigint} id */
function formatId(id) {
  return id.toString(16).padStart(16, '0');
}

/** @param {string | Uint8Array} body */
function encode(body) {
  if (typeof body === 'string') return Buffer.from(body);
  if (ArrayBuffer.isView(body)) return Buffer.from(body.buffer, body.byteOffset, body.byteLength);
  throw new TypeError(`a body must be a string or a Uint8Array, not ${typeof body}. Use publishJson for other values`);
}

/** @param {Buffer[]} bodies */
function* chunks(bodies) {
  let chunk = [];
  let bytes = 0;
  for (const body of bodies) {
    if (chunk.length > 0 && (bytes + body.length > CHUNK_BYTES || chunk.length === CHUNK_JOBS)) {
      yield chunk;
      chunk = [];
      bytes = 0;
    }
    chunk.push(body);
    bytes += body.length;
  }
  if (chunk.length > 0) yield chunk;
}

/**
 * The binary form of /mpub: a count, and then each body after its size.
 *
 * @param {Buffer[]} bodies
 */
function frame(bodies) {
  const out = Buffer.alloc(bodies.reduce((bytes, body) => bytes + 4 + body.length, 4));
  let offset = out.writeUInt32BE(bodies.length);
  for (const body of bodies) {
    offset = out.writeUInt32BE(body.length, offset);
    offset += body.copy(out, offset);
  }
  return out;
}
