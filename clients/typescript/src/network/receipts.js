// The requests that take receipts: finish, requeue, reject and extend.
import { Fallback } from '../retry.js';
import { BATCH_LIMIT } from '../settings.js';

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
  #fallback = new Fallback();

  /**
   * @param {import('../transport.js').Transport} transport
   * @param {string} topic
   * @param {string} channel
   */
  constructor(transport, topic, channel) {
    this.#transport = transport;
    this.#names = { topic, channel };
  }

  /** How many receipts fit in one request. */
  get limit() {
    return this.#fallback.active ? 1 : BATCH_LIMIT;
  }

  /**
   * Returns results for as many of the receipts as the server takes at once, in order.
   *
   * @param {Action} action
   * @param {string[]} receipts
   * @param {number} timeoutMs
   * @returns {Promise<Result[]>}
   */
  async send(action, receipts, timeoutMs) {
    if (!this.#fallback.active && (receipts.length > 1 || action.keepsAttempt)) {
      try {
        return await this.#sendBatch(action, receipts.slice(0, BATCH_LIMIT), timeoutMs);
      } catch (error) {
        if (!this.#fallback.activateFor(error)) throw error;
      }
    }
    return [await this.#sendSingle(action, /** @type {string} */ (receipts[0]), timeoutMs)];
  }

  /**
   * @param {Action} action
   * @param {string[]} receipts
   * @param {number} timeoutMs
   */
  async #sendBatch(action, receipts, timeoutMs) {
    const query = { receipts: receipts.join(), ...(action.keepsAttempt && { attempt: 'false' }) };
    const { body } = await this.#post(action, query, timeoutMs);
    return this.#transport.decoding(() => {
      /** @type {Result[]} */
      const results = JSON.parse(body.toString()).results;
      if (results.length !== receipts.length) throw new Error(`it has ${results.length} of ${receipts.length} results`);
      return results;
    });
  }

  /**
   * Uses only what 0.15.0 understands, where giving a job back is an ordinary requeue.
   *
   * @param {Action} action
   * @param {string} receipt
   * @param {number} timeoutMs
   * @returns {Promise<Result>}
   */
  async #sendSingle(action, receipt, timeoutMs) {
    const { status, body } = await this.#post(action, { receipt }, timeoutMs);
    if (status === 410) return this.#transport.decoding(() => ({ status, reason: JSON.parse(body.toString()).reason }));
    return action.verb === 'extend' ? { status: 200, lease_ms: Number(body.toString()) } : { status: 200 };
  }

  /**
   * @param {Action} action
   * @param {Record<string, string>} query
   * @param {number} timeoutMs
   */
  #post({ verb, error = '', delayMs }, query, timeoutMs) {
    const delay = delayMs ? { defer: String(delayMs) } : undefined;
    return this.#transport.post(`/v1/${verb}`, { ...this.#names, ...query, ...delay }, error, timeoutMs);
  }
}
