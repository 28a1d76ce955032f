// Asks the queue for jobs, one request at a time.
import { setTimeout as sleep } from 'node:timers/promises';

import { QueueError } from '../errors.js';
import { Backoff, Warnings } from '../retry.js';
import { Timeout, header } from '../transport.js';
import { Rotation } from './rotation.js';

const SHORTEST_SILENCE_MS = 10_000;
const LONGEST_SILENCE_MS = 60_000;

/** @typedef {import('../transport.js').Response} Response */

/**
 * @typedef {object} Delivery
 * @property {string} topic
 * @property {string} id
 * @property {string} receipt
 * @property {number} attempts
 * @property {number} leaseMs
 * @property {string | Uint8Array} body Text stays a string, which is cheaper to pass between threads.
 */

export class Receiver {
  #transport;
  #channel;
  #stopping;
  #rotation;
  #warnings;
  #backoff = new Backoff();
  #silenceMs = SHORTEST_SILENCE_MS;
  /** @type {Set<string>} */
  #workingTopics = new Set();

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
    this.#rotation = new Rotation(topics);
    this.#warnings = new Warnings(log);
  }

  /**
   * Returns up to `count` jobs, or none after a failure and a pause. If a Topic is refused before it has ever worked,
   * the worker is probably misconfigured, so that throws.
   *
   * @param {number} count
   */
  async receive(count) {
    const { topic, waitMs } = this.#rotation.nextTurn();
    /** @type {Delivery[]} */
    let deliveries = [];
    try {
      deliveries = this.#decode(topic, await this.#request(topic, waitMs, count));
      this.#workingTopics.add(topic);
      this.#silenceMs = SHORTEST_SILENCE_MS;
      this.#backoff.reset();
    } catch (error) {
      if (!(error instanceof QueueError) || !(error.retryable || this.#workingTopics.has(topic))) throw error;
      if (error.cause instanceof Timeout) this.#silenceMs = Math.min(2 * this.#silenceMs, LONGEST_SILENCE_MS);
      this.#warnings.retrying(topic, error);
      await sleep(this.#backoff.nextPauseMs(), undefined, { signal: this.#stopping }).catch(() => {});
    }
    this.#rotation.record(topic, deliveries.length > 0);
    return deliveries;
  }

  /**
   * @param {string} topic
   * @param {number} waitMs
   * @param {number} count
   */
  #request(topic, waitMs, count) {
    const query = { topic, channel: this.#channel, wait: String(waitMs), max: String(count) };
    return this.#transport.post('/v1/receive', query, '', waitMs + this.#silenceMs);
  }

  /**
   * @param {string} topic
   * @param {Response} response
   */
  #decode(topic, response) {
    if (response.status === 204) {
      if (response.headers['x-rustqueue-no-topic']) {
        this.#warnings.warn(topic, `the Topic "${topic}" does not exist yet. Check its name, or publish to it`);
      }
      return [];
    }
    const isBatch = response.headers['content-type']?.startsWith('application/json');
    return this.#transport.decoding(() => (isBatch ? decodeBatch(topic, response) : [decodeSingle(topic, response)]));
  }
}

/**
 * @param {string} topic
 * @param {Response} response
 * @returns {Delivery[]}
 */
function decodeBatch(topic, response) {
  /** @type {{ id: string, receipt: string, attempts: number, lease_ms: number, body?: string, body_base64: string }[]} */
  const messages = JSON.parse(response.body.toString()).messages;
  return messages.map((message) => ({
    topic,
    id: message.id,
    receipt: message.receipt,
    attempts: message.attempts,
    leaseMs: message.lease_ms,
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
  return {
    topic,
    id: header(response, 'X-RustQueue-Message-Id'),
    receipt: header(response, 'X-RustQueue-Receipt'),
    attempts: Number(header(response, 'X-RustQueue-Attempts')),
    leaseMs: Number(header(response, 'X-RustQueue-Lease')),
    body: response.body,
  };
}
