// What a handler receives. api.js describes its members.
'use strict';

const { Permanent } = require('./errors.js');

/** @typedef {import('./api.js').Job} Job */

/** @implements {Job} */
class ReceivedJob {
  #controller;

  /**
   * @param {import('./network/receiver.js').Delivery} delivery
   * @param {number} deadline
   * @param {AbortController} controller
   */
  constructor({ id, topic, body, key, traceparent, timestampMs, attempts, lastAttempt }, deadline, controller) {
    this.id = id;
    this.topic = topic;
    this.body = typeof body === 'string' ? Buffer.from(body) : Buffer.from(body.buffer, body.byteOffset, body.length);
    this.key = key;
    this.traceparent = traceparent;
    this.publishedAt = new Date(timestampMs);
    this.attempts = attempts;
    this.lastAttempt = lastAttempt;
    this.deadline = deadline;
    this.#controller = controller;
  }

  /**
   * Node creates a controller's signal on first use, so handlers that ignore it don't pay for it.
   *
   * @returns {AbortSignal}
   */
  get signal() {
    return this.#controller.signal;
  }

  text() {
    return this.body.toString();
  }

  json() {
    try {
      return JSON.parse(this.text());
    } catch (cause) {
      throw new Permanent(`the body is not JSON: ${/** @type {Error} */ (cause).message}`, { cause });
    }
  }
}

module.exports = { ReceivedJob };
