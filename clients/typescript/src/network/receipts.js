// The requests that take receipts: finish, requeue, reject and extend.
'use strict';

const { QueueError } = require('../errors.js');
const { BATCH_LIMIT } = require('../settings.js');
const { DELAY_ADVICE } = require('../transport.js');

const FIREWALL_STATUSES = [403, 414, 431];
const FIREWALL_LIMIT = 32; // This many receipts fit into the 2,048 bytes that common firewalls allow for a query.

/**
 * What to do with a lease. Leases with equal actions can share a request.
 *
 * @typedef {object} Action
 * @property {'finish' | 'requeue' | 'reject' | 'extend'} verb
 * @property {string} [error]
 * @property {number} [delayMs]
 * @property {boolean} [keepsAttempt]
 * @property {boolean} [pausesKey]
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
function equalActions(a, b) {
  return (
    a.verb === b.verb &&
    a.error === b.error &&
    a.delayMs === b.delayMs &&
    a.keepsAttempt === b.keepsAttempt &&
    a.pausesKey === b.pausesKey
  );
}

/** Sends the receipts of one Topic on one Broker. */
class Receipts {
  #transport;
  #names;
  #warnings;
  #limit = BATCH_LIMIT;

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
   * @returns {Promise<Result[]>}
   */
  async send(action, receipts, timeoutMs) {
    const sent = receipts.slice(0, this.#limit);
    try {
      return await this.#sendAll(action, sent, timeoutMs);
    } catch (error) {
      // An upgrade hasn't reached this Broker yet.
      if (action.pausesKey && error instanceof QueueError && error.status === 400)
        return await this.send({ ...action, pausesKey: false }, sent, timeoutMs);
      const isFirewall =
        error instanceof QueueError && FIREWALL_STATUSES.includes(error.status ?? 0) && !error.code.startsWith('E_');
      if (!isFirewall || sent.length <= FIREWALL_LIMIT) throw error;
      this.#limit = FIREWALL_LIMIT;
      return await this.send(action, sent, timeoutMs);
    }
  }

  /**
   * @param {Action} action
   * @param {string[]} sent
   * @param {number} timeoutMs
   */
  async #sendAll({ verb, error = '', delayMs, keepsAttempt, pausesKey }, sent, timeoutMs) {
    /** @type {import('../transport.js').Query} */
    const query = { ...this.#names, receipts: sent.join() };
    if (keepsAttempt) query.attempt = 'false';
    if (delayMs) query.defer = String(delayMs);
    if (pausesKey) query.pause_key = 'true';
    const { headers, body } = await this.#transport.send({ path: `/v1/${verb}`, query, body: error }, timeoutMs);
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

module.exports = { Receipts, equalActions };
