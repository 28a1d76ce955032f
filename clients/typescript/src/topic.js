// A typed handle. It ties a Topic's name to its payload, so that a producer and a worker can't disagree.
'use strict';

const { Permanent } = require('./errors.js');
const { encodeJson } = require('./requests.js');
const { checkHandler, refuseUnknown } = require('./settings.js');

/** @typedef {import('./api.js').CallOptions} CallOptions */
/** @typedef {import('./api.js').ChannelOptions} ChannelOptions */
/** @typedef {import('./api.js').JobName} JobName */

/**
 * The calls of a `Client` for one Topic and its payload. `Client.topic` makes one.
 *
 * @template T
 */
class Topic {
  #client;
  #parse;

  /**
   * @param {import('./client.js').Client} client
   * @param {string} name
   * @param {import('./api.js').TopicOptions<T>} options
   */
  constructor(client, name, options) {
    refuseUnknown(options, ['parse']);
    const { parse = (value) => /** @type {T} */ (value) } = options;
    if (typeof name !== 'string') throw new TypeError(`the Topic must be a string, not ${name}`);
    if (typeof parse !== 'function') throw new TypeError(`parse must be a function, not ${typeof parse}`);
    /** @readonly */
    this.name = name;
    this.#client = client;
    this.#parse = parse;
  }

  /**
   * See `Client.publish`.
   *
   * @param {T} data
   * @param {import('./api.js').PublishOptions} [options]
   */
  publish(data, options) {
    return this.#client.publishJson(this.name, data, options);
  }

  /**
   * See `Client.publishMany`. `uniqueId` is a function of the payload, and `key` can be one.
   *
   * @param {readonly T[]} items
   * @param {import('./api.js').TopicPublishManyOptions<T>} [options]
   */
  async publishMany(items, { key, uniqueId, ...options } = {}) {
    if (!Array.isArray(items)) throw new TypeError('publishMany takes an array. Use publish for a single payload');
    if (uniqueId !== undefined && typeof uniqueId !== 'function') {
      throw new TypeError("in publishMany, uniqueId must be a function that returns each payload's unique ID");
    }
    const messages = items.map((data) => ({
      body: encodeJson(data),
      key: typeof key === 'function' ? key(data) : key,
      uniqueId: uniqueId?.(data),
    }));
    return await this.#client.publishMany(this.name, messages, options);
  }

  /**
   * See `Client.worker`. The payload is in `job.data`, and a body that doesn't parse becomes a dead letter.
   *
   * @param {Omit<import('./api.js').WorkerOptions, 'topics'>} options
   * @param {(job: import('./api.js').TypedJob<T>) => unknown} handler
   */
  worker(options, handler) {
    checkHandler(handler);
    if (Object.hasOwn(options, 'topics')) throw new TypeError(`this worker reads "${this.name}", and takes no topics`);
    return this.#client.worker({ ...options, topics: this.name }, async (job) => {
      const value = job.json();
      let data;
      try {
        data = await this.#parse(value);
      } catch (cause) {
        throw new Permanent('the body is not a valid payload', { cause });
      }
      return handler(Object.assign(job, { data }));
    });
  }

  /**
   * See `Client.cancel`.
   *
   * @param {JobName} job
   * @param {CallOptions & { channel?: string }} [options]
   */
  cancel(job, options) {
    return this.#client.cancel(this.name, job, options);
  }

  /**
   * See `Client.status`.
   *
   * @param {JobName} job
   * @param {CallOptions & { channel?: string }} [options]
   */
  status(job, options) {
    return this.#client.status(this.name, job, options);
  }

  /**
   * See `Client.details`.
   *
   * @param {JobName} job
   * @param {CallOptions & { channel: string }} options
   */
  details(job, options) {
    return this.#client.details(this.name, job, options);
  }

  /**
   * See `Client.failed`. Each job whose body parses has its payload in `data`.
   *
   * @param {import('./api.js').FailedOptions} options
   * @returns {Promise<import('./api.js').FailedPage<import('./api.js').FailedJob & { data: T | undefined }>>}
   */
  async failed(options) {
    const page = await this.#client.failed(this.name, options);
    const jobs = await Promise.all(page.jobs.map(async (job) => ({ ...job, data: await this.#dataOf(job) })));
    return { ...page, jobs };
  }

  /**
   * See `Client.retry`.
   *
   * @param {import('./api.js').Chosen} jobs
   * @param {ChannelOptions} options
   */
  retry(jobs, options) {
    return this.#client.retry(this.name, jobs, options);
  }

  /**
   * See `Client.discard`.
   *
   * @param {import('./api.js').Chosen} jobs
   * @param {ChannelOptions} options
   */
  discard(jobs, options) {
    return this.#client.discard(this.name, jobs, options);
  }

  /** @param {import('./api.js').FailedJob} job */
  async #dataOf({ body, size }) {
    try {
      return body.length === size ? await this.#parse(JSON.parse(body.toString())) : undefined;
    } catch {
      return undefined; // That may be why it has failed.
    }
  }
}

module.exports = { Topic };
