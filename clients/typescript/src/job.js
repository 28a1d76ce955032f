// What a handler receives. api.js describes its members.
import { Permanent } from './errors.js';

/** @typedef {import('./api.js').Job} Job */

/** @implements {Job} */
export class ReceivedJob {
  #controller;

  /**
   * @param {import('./network/receiver.js').Delivery} delivery
   * @param {number} deadline
   * @param {AbortController} controller
   */
  constructor({ id, topic, body, attempts }, deadline, controller) {
    this.id = id;
    this.topic = topic;
    this.body = typeof body === 'string' ? Buffer.from(body) : Buffer.from(body.buffer, body.byteOffset, body.length);
    this.attempts = attempts;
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
