// The calls about failed jobs, and a job's details. Some of them take several requests.
'use strict';

const { QueueError } = require('./errors.js');
const { isUnknownJob, stateOf, whereabouts } = require('./requests.js');
const { FAILED_PATH } = require('./transport.js');

const MOST_IDS = 256; // in one request

/** @typedef {import('./api.js').FailedPage} FailedPage */
/** @typedef {import('./transport.js').Response} Response */

/** One caller's requests about one Channel. */
class FailedJobs {
  #sender;
  #names;
  #signal;

  /**
   * @param {import('./sender.js').Sender} sender
   * @param {string} topic
   * @param {import('./api.js').ChannelOptions} options
   */
  constructor(sender, topic, { channel, via, signal }) {
    if (typeof channel !== 'string') throw new TypeError('channel must name a Channel');
    this.#sender = sender;
    this.#names = { topic, channel, via };
    this.#signal = signal;
  }

  /** @param {{ id?: string, after?: string | null | undefined, limit?: number | undefined }} filter */
  list({ id, after, limit }) {
    return this.#ask('list', { id, after: after ?? undefined, limit: limit?.toString() }, page);
  }

  /**
   * Sends the dead letters' own IDs. Each works only once, so a resend can't retry a job that has failed again.
   *
   * @param {'retry' | 'discard'} verb
   * @param {import('./api.js').Chosen} chosen
   */
  async change(verb, chosen) {
    const jobs = [chosen].flat();
    if (jobs.some((job) => typeof job !== 'string' && typeof job?.deadLetterId !== 'string')) {
      throw new TypeError(`${verb} takes a job's ID, a job that failed() returned, or an array of them`);
    }
    /** @type {Set<string>} */
    const ids = new Set();
    for (const job of new Set(jobs)) {
      const letters = typeof job === 'string' ? (await this.list({ id: job })).jobs : [job];
      for (const { deadLetterId } of letters) ids.add(deadLetterId);
    }
    let count = 0;
    for (const ofBroker of Map.groupBy(ids, (id) => id.slice(0, 4)).values()) {
      while (ofBroker.length > 0) {
        const id = ofBroker.splice(0, MOST_IDS).join();
        count += await this.#ask(verb, { id }, (response) => Number(JSON.parse(response.body.toString()).count));
      }
    }
    return count;
  }

  /**
   * @param {import('./transport.js').Query} query It names the job.
   * @returns {Promise<import('./api.js').JobDetails | undefined>}
   */
  async details(query) {
    const request = () => ({ method: 'GET', path: '/v1/find', query });
    const found = await this.#sender.send(query.topic, request, whereabouts, this.#signal).catch((error) => {
      if (!isUnknownJob(error)) throw error;
    });
    const fate = found?.channels?.[0];
    if (!fate) return undefined;
    const state = stateOf(fate);
    const error = state === 'dead_letter' && fate.letter_id ? await this.#errorOf(fate.letter_id) : undefined;
    return {
      id: found.id,
      state,
      attempts: fate.attempts ?? 0,
      publishedAt: dateOf(found.published_at_ms),
      dueAt: state === 'deferred' ? dateOf(fate.due_at_ms) : undefined,
      error,
    };
  }

  /** @param {string} id */
  async #errorOf(id) {
    try {
      return (await this.list({ id })).jobs[0]?.error;
    } catch (error) {
      // Seeing a job's state takes less than listing dead letters.
      if (error instanceof QueueError && [401, 403, 404, 409].includes(error.status ?? 0)) return undefined;
      throw error;
    }
  }

  /**
   * @template T
   * @param {string} verb
   * @param {Record<string, string | undefined>} more
   * @param {(response: Response) => T} decode
   */
  #ask(verb, more, decode) {
    const { topic } = this.#names;
    const given = Object.entries({ ...this.#names, ...more }).filter(([, value]) => value !== undefined);
    const query = { topic, ...Object.fromEntries(given) };
    return this.#sender.send(topic, () => ({ path: FAILED_PATH + verb, query }), decode, this.#signal);
  }
}

/**
 * @param {Response} response
 * @returns {FailedPage}
 */
function page(response) {
  const { jobs, next, total, partial, missing = [] } = JSON.parse(response.body.toString());
  return { jobs: jobs.map(failedJob), next, total, partial, missing };
}

/**
 * @param {any} job
 * @returns {import('./api.js').FailedJob}
 */
function failedJob({ id, dead_letter_id, failed_at_ms, attempts = 0, cause, error, key, body_base64, size }) {
  const body = Buffer.from(body_base64, 'base64');
  return {
    id,
    deadLetterId: dead_letter_id,
    failedAt: new Date(failed_at_ms),
    attempts,
    cause,
    error,
    key,
    body,
    size,
  };
}

/** @param {number | undefined} ms */
function dateOf(ms) {
  return ms === undefined ? undefined : new Date(ms);
}

module.exports = { FailedJobs };
