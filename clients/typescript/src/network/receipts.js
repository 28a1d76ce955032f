// The requests that take receipts: finish, requeue, reject and extend.
import { BATCH_LIMIT } from '../settings.js';
import { DELAY_ADVICE } from '../transport.js';

/**
 * What to do with a lease. Leases with equal actions can share a request.
 *
 * @typedef {object} Action
 * @property {'finish' | 'requeue' | 'reject' | 'extend'} verb
 * @property {string} [error]
 * @property {number} [delayMs]
 * @property {boolean} [keepsAttempt]
 */

/**
 * @typedef {object} Result
 * @property {number} status 200, or 410 if the lease was already over.
 * @property {string} [reason] Why it was over.
 * @property {number} [lease_ms] What remains after an extension.
 */

/**
 * @param {Action} a
 * @param {Action} b
 */
export function equalActions(a, b) {
  return a.verb === b.verb && a.error === b.error && a.delayMs === b.delayMs && a.keepsAttempt === b.keepsAttempt;
}

/** Sends the receipts of one Topic on one Broker. */
export class Receipts {
  #transport;
  #names;
  #warnings;

  /**
   * @param {import('../transport.js').Transport} transport
   * @param {string} topic
   * @param {string} channel
   * @param {import('../retry.js').Warnings} warnings
   */
  constructor(transport, topic, channel, warnings) {
    this.#transport = transport;
    this.#names = { topic, channel };
    this.#warnings = warnings;
  }

  /**
   * Returns results for as many of the receipts as fit in one request, in order.
   *
   * @param {Action} action
   * @param {string[]} receipts
   * @param {number} timeoutMs
   */
  async send({ verb, error = '', delayMs, keepsAttempt }, receipts, timeoutMs) {
    const sent = receipts.slice(0, BATCH_LIMIT);
    /** @type {import('../transport.js').Query} */
    const query = { ...this.#names, receipts: sent.join() };
    if (keepsAttempt) query.attempt = 'false';
    if (delayMs) query.defer = String(delayMs);
    const { headers, body } = await this.#transport.post(`/v1/${verb}`, query, error, timeoutMs);
    const shortenedMs = headers['x-rustqueue-defer-shortened'];
    if (shortenedMs) {
      const { topic } = this.#names;
      const message = `a retry delay in the Topic ${topic} was shortened from ${delayMs} ms to ${shortenedMs} ms`;
      this.#warnings.warn(`shortened ${topic}`, `${message}. ${DELAY_ADVICE}`);
    }
    return this.#transport.decoding(() => {
      /** @type {Result[]} */
      const results = JSON.parse(body.toString()).results;
      if (results.length !== sent.length) throw new Error(`it has ${results.length} of ${sent.length} results`);
      return results;
    });
  }
}
