// Asks the queue for jobs.
'use strict';

const { setTimeout: sleep } = require('node:timers/promises');

const { Timeout } = require('../connections.js');
const { QueueError } = require('../errors.js');
const { Backoff, Warnings } = require('../retry.js');
const { header } = require('../transport.js');
const { Rotation } = require('./rotation.js');

const SHORTEST_SILENCE_MS = 10_000;
const LONGEST_SILENCE_MS = 60_000;
const LARGE_AT_ONCE = 3; // A large job arrives alone, so this many receives run at once while more of them wait.

/** @typedef {import('../transport.js').Response} Response */

/**
 * @typedef {object} Delivery
 * @property {string} topic
 * @property {string} id
 * @property {string} receipt
 * @property {number} attempts
 * @property {number} leaseMs
 * @property {number} timestampMs
 * @property {string | undefined} key
 * @property {string | undefined} traceparent
 * @property {boolean} lastAttempt
 * @property {boolean} runAlone
 * @property {string | Uint8Array} body Text stays a string, which is cheaper to pass between threads.
 */

/**
 * What a response of the most urgent Topic says about receiving ahead.
 *
 * @typedef {object} Supply
 * @property {boolean} forbidsAhead
 * @property {number} backlog The jobs that still wait there, or 0 if the next receive mustn't be ahead.
 */

/** @type {{ deliveries: Delivery[], supply: Supply }} */
const NOTHING = { deliveries: [], supply: { forbidsAhead: false, backlog: 0 } };

class Receiver {
  #transport;
  #channel;
  #stopping;
  #firstTopic;
  #rotation;
  #warnings;
  #backoff = new Backoff();
  #silenceMs = SHORTEST_SILENCE_MS;
  /** @type {Set<string>} */
  #workingTopics = new Set();
  #largeBacklog = 0; // that of the most urgent Topic, if its last job was large

  /**
   * @param {import('../transport.js').Transport} transport
   * @param {string[]} topics
   * @param {string} channel
   * @param {(message: string) => void} log
   * @param {AbortSignal} stopping
   */
  constructor(transport, topics, channel, log, stopping) {
    this.#transport = transport;
    this.#channel = channel;
    this.#stopping = stopping;
    this.#firstTopic = topics[0];
    this.#rotation = new Rotation(topics);
    this.#warnings = new Warnings(log);
  }

  /**
   * Returns up to `count` jobs of at most `free` Topics, or none after a failure and a pause. If a Topic is refused before
   * it has ever worked, the worker is probably misconfigured, so that throws.
   *
   * @param {number} count
   * @param {number} free
   * @param {boolean} ahead
   */
  async receive(count, free, ahead) {
    const { topics, waitMs } = ahead ? this.#rotation.turnAhead() : this.#rotation.nextTurn(Math.min(count, free));
    const isFirst = topics.length === 1 && topics[0] === this.#firstTopic;
    const width = isFirst ? Math.min(count, free, this.#largeBacklog, LARGE_AT_ONCE) : 1;
    const asked = width > 1 ? Array(width).fill(this.#firstTopic) : topics;
    this.#largeBacklog = 0;
    /** @type {Map<string, unknown>} */
    const errors = new Map();
    const ask = (/** @type {string} */ topic) =>
      this.#ask(topic, width > 1 ? 0 : waitMs, Math.floor(count / asked.length)).catch((error) => {
        errors.set(topic, error);
        return NOTHING;
      });
    const answers = await Promise.all(asked.map(ask));
    const deliveries = answers.flatMap((answer) => answer.deliveries);
    if (deliveries.length > 0 || errors.size === 0) {
      this.#silenceMs = SHORTEST_SILENCE_MS;
      this.#backoff.reset();
    } else {
      await this.#pauseAfter(errors);
    }
    const empty = topics.filter((topic) => !deliveries.some((delivery) => delivery.topic === topic));
    this.#rotation.record(empty, deliveries.length > 0);
    const { supply } = answers.find((_, index) => topics[index] === this.#firstTopic) ?? NOTHING;
    return { deliveries, supply: this.#rotation.firstIsNext ? supply : { ...supply, backlog: 0 } };
  }

  /** @param {Map<string, unknown>} errors */
  async #pauseAfter(errors) {
    let timedOut = false;
    for (const [topic, error] of errors) {
      if (!(error instanceof QueueError) || !(error.retryable || this.#workingTopics.has(topic))) throw error;
      timedOut ||= error.cause instanceof Timeout;
      this.#warnings.retrying(topic, error);
    }
    if (timedOut) this.#silenceMs = Math.min(2 * this.#silenceMs, LONGEST_SILENCE_MS);
    await sleep(this.#backoff.nextPauseMs(), undefined, { signal: this.#stopping }).catch(() => {});
  }

  /**
   * @param {string} topic
   * @param {number} waitMs
   * @param {number} count
   */
  async #ask(topic, waitMs, count) {
    const query = { topic, channel: this.#channel, wait: String(waitMs), max: String(count) };
    const response = await this.#transport.send({ path: '/v1/receive', query }, waitMs + this.#silenceMs);
    if (response.headers['x-rustqueue-no-topic']) {
      this.#warnings.warn(topic, `the Topic "${topic}" does not exist yet. Check its name, or publish to it`);
    }
    const deliveries = this.#transport.decoding(() => decode(topic, response));
    this.#workingTopics.add(topic);
    if (deliveries.length === 0) return NOTHING;
    const supply = decodeSupply(response);
    if (topic === this.#firstTopic && !isBatch(response)) this.#largeBacklog = supply.backlog;
    return { deliveries, supply };
  }
}

/** @param {Response} response */
function isBatch({ headers }) {
  return headers['content-type']?.startsWith('application/json') ?? false;
}

/**
 * @param {Response} response
 * @returns {Supply}
 */
function decodeSupply({ headers }) {
  if (!('x-rustqueue-receive-ahead' in headers)) return { forbidsAhead: true, backlog: 0 };
  return { forbidsAhead: false, backlog: Number(headers['x-rustqueue-waiting']) || 0 };
}

/**
 * @param {string} topic
 * @param {Response} response
 * @returns {Delivery[]}
 */
function decode(topic, response) {
  if (response.status === 204) return [];
  if (!isBatch(response)) return [decodeSingle(topic, response)];
  /** @type {Record<string, any>[]} */
  const messages = JSON.parse(response.body.toString()).messages;
  return messages.map((message) => ({
    topic,
    id: message.id,
    receipt: message.receipt,
    attempts: message.attempts,
    leaseMs: message.lease_ms,
    timestampMs: message.timestamp_ms,
    key: message.key,
    traceparent: message.traceparent,
    lastAttempt: message.last_attempt === true,
    runAlone: message.run_alone === true,
    body: message.body ?? Buffer.from(message.body_base64, 'base64'),
  }));
}

/**
 * A job that is too large for a batch arrives alone.
 *
 * @param {string} topic
 * @param {Response} response
 * @returns {Delivery}
 */
function decodeSingle(topic, response) {
  const { headers } = response;
  return {
    topic,
    id: header(response, 'X-RustQueue-Message-Id'),
    receipt: header(response, 'X-RustQueue-Receipt'),
    attempts: Number(header(response, 'X-RustQueue-Attempts')),
    leaseMs: Number(header(response, 'X-RustQueue-Lease')),
    timestampMs: Number(BigInt(header(response, 'X-RustQueue-Timestamp')) / 1_000_000n),
    key: headers['x-rustqueue-key'] && decodeURIComponent(header(response, 'X-RustQueue-Key')),
    traceparent: headers['x-rustqueue-traceparent']?.toString(),
    lastAttempt: 'x-rustqueue-last-attempt' in headers,
    runAlone: 'x-rustqueue-run-alone' in headers,
    body: response.body,
  };
}

module.exports = { NOTHING, Receiver };
