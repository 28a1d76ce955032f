// The entry point: publishes, cancels and looks up jobs, and makes workers.
'use strict';

const { inspect } = require('node:util');

const { resolveEndpoint } = require('./endpoint.js');
const { PartialPublish, QueueError } = require('./errors.js');
const { FailedJobs } = require('./failed.js');
const { Log } = require('./log.js');
const {
  cancelResult,
  checkedUniqueId,
  chunks,
  deferMs,
  encode,
  encodeJson,
  isUnknownJob,
  publish,
  states,
  stored,
} = require('./requests.js');
const { Warnings } = require('./retry.js');
const { Sender } = require('./sender.js');
const { batchSettings, refuseUnknown, singleSettings } = require('./settings.js');
const { Topic } = require('./topic.js');
const { Transport } = require('./transport.js');
const { QueueWorker } = require('./worker.js');

const PUBLISH_MANY_OPTIONS = ['delayMs', 'key', 'traceparent', 'onDuplicate', 'signal'];
const PUBLISH_OPTIONS = [...PUBLISH_MANY_OPTIONS, 'uniqueId', 'replace'];
const CHANGE_OPTIONS = ['channel', 'via', 'signal'];

/** A connection to a queue. Make one and share it. It doesn't keep the process alive. */
class Client {
  #endpoint;
  #transport;
  #log;
  #sender;

  /** @param {import('./api.js').ClientOptions} [options] */
  constructor(options = {}) {
    refuseUnknown(options, ['url', 'token', 'caFile', 'timeoutMs', 'logger', 'name']);
    const { timeoutMs = 70_000, logger = console } = options;
    if (typeof timeoutMs !== 'number' || !(timeoutMs > 0)) {
      throw new RangeError(`timeoutMs must be a positive number, not ${inspect(timeoutMs)}`);
    }
    this.#endpoint = resolveEndpoint(options);
    this.#transport = new Transport(this.#endpoint);
    this.#log = new Log(logger);
    this.#sender = new Sender(this.#transport, timeoutMs, new Warnings((message) => this.#log.warn(message)));
  }

  /** The address that requests go to. */
  get url() {
    return this.#endpoint.url;
  }

  /** Closes the idle connections, which all clients share. A later request opens a new one. */
  close() {
    this.#transport.closeIdle();
  }

  /**
   * Returns a typed handle for one kind of job, whose payload is sent as JSON. It sends no request.
   *
   * @template T
   * @param {string} name
   * @param {import('./api.js').TopicOptions<T>} [options]
   * @returns {Topic<T>}
   */
  topic(name, options = {}) {
    return new Topic(this, name, options);
  }

  /**
   * Stores a job, and returns its ID once it's on disk. Concurrent calls share their requests. Network errors and
   * overload are retried. That can store the job twice, unless its Topic has a home.
   *
   * @param {string} topic
   * @param {string | Uint8Array} body
   * @param {import('./api.js').PublishOptions} [options]
   * @returns {Promise<string>}
   */
  async publish(topic, body, options = {}) {
    checkPublishOptions(options, PUBLISH_OPTIONS);
    const job = encode(body, options);
    const { replace, onDuplicate } = options;
    if (replace && !job.uniqueId) throw new TypeError('replace needs a uniqueId');
    const delayMs = deferMs(options.delayMs);
    const claim = job.key ? claimOf([job], delayMs) : undefined;
    const { id, isDuplicate } = await this.#sender.send(
      topic,
      () => publish(topic, [job], delayMs, replace),
      (response) => /** @type {import('./requests.js').Stored} */ (stored(response, [job])[0]),
      options.signal,
      delayMs > 0 || replace ? undefined : job, // Either applies to a whole request, so such a job goes alone.
      replace ? { keys: [...(claim?.keys ?? []), `\0${job.uniqueId}`] } : claim, // No valid key begins like that.
    );
    if (isDuplicate) onDuplicate?.(id, 0);
    return id;
  }

  /**
   * Like `publish`, but encodes `value` as JSON.
   *
   * @param {string} topic
   * @param {unknown} value
   * @param {import('./api.js').PublishOptions} [options]
   * @returns {Promise<string>}
   */
  async publishJson(topic, value, options) {
    return await this.publish(topic, encodeJson(value), options);
  }

  /**
   * Stores many jobs in order, and returns their IDs. To give a job a unique ID, make it a `Message`. A large input takes
   * several requests. If one fails after the first, `PartialPublish` has the IDs so far.
   *
   * @param {string} topic
   * @param {readonly (string | Uint8Array | import('./api.js').Message)[]} bodies
   * @param {import('./api.js').PublishManyOptions} [options] They apply to all, unless a `Message` has its own.
   * @returns {Promise<string[]>}
   */
  async publishMany(topic, bodies, options = {}) {
    checkPublishOptions(options, PUBLISH_MANY_OPTIONS);
    if (!Array.isArray(bodies)) {
      throw new TypeError('publishMany takes an array of bodies. Use publish for a single one');
    }
    const delayMs = deferMs(options.delayMs);
    const jobs = bodies.map((each) => {
      if (each?.body === undefined) return encode(each, options);
      refuseUnknown(each, ['body', 'key', 'traceparent', 'uniqueId']);
      const traceparent = each.traceparent || options.traceparent;
      return encode(each.body, { key: each.key ?? options.key, traceparent, uniqueId: each.uniqueId });
    });
    /** @type {string[]} */
    const ids = [];
    const claim = claimOf(jobs, delayMs);
    if (claim) claim.isKept = true; // A later publish mustn't get between its requests.
    try {
      for (const chunk of chunks(jobs, (job) => job.framedBytes)) {
        const request = () => publish(topic, chunk, delayMs);
        const decode = (/** @type {import('./transport.js').Response} */ response) => stored(response, chunk);
        const unclaimed = claim?.lane ? undefined : claim;
        const results = await this.#sender.send(topic, request, decode, options.signal, undefined, unclaimed);
        for (const { id, isDuplicate } of results) {
          if (isDuplicate) options.onDuplicate?.(id, ids.length);
          ids.push(id);
        }
      }
    } catch (error) {
      if (ids.length === 0) throw error;
      const isAborted = options.signal?.aborted && error === options.signal.reason;
      const cause = isAborted ? new QueueError('the call was aborted', { cause: error }) : error;
      throw cause instanceof QueueError ? new PartialPublish(ids, cause) : cause;
    } finally {
      if (claim) this.#sender.free(claim);
    }
    return ids;
  }

  /**
   * Cancels a job in one Channel, or in all of them. A user's token needs `channel`.
   *
   * Cancelling by `uniqueId` in all Channels frees that ID at once.
   *
   * @param {string} topic
   * @param {import('./api.js').JobName} job Its message ID or its unique ID.
   * @param {import('./api.js').CallOptions & { channel?: string }} [options]
   * @returns {Promise<import('./api.js').CancelResult>}
   */
  async cancel(topic, job, options = {}) {
    const query = about(topic, job, options);
    try {
      return await this.#sender.send(topic, () => ({ path: '/topic/cancel', query }), cancelResult, options.signal);
    } catch (error) {
      if (isUnknownJob(error)) return 'unknown';
      throw error;
    }
  }

  /**
   * Returns the job's state by Channel, for one Channel or for all of them. A user's token needs `channel`.
   *
   * The result is empty if the Topic doesn't store the job, which is normal a few minutes after it has finished. While
   * the Topic has no Channel, the state is under the name ''. An unknown Topic or Channel is an error.
   *
   * @param {string} topic
   * @param {import('./api.js').JobName} job Its message ID or its unique ID.
   * @param {import('./api.js').CallOptions & { channel?: string }} [options]
   * @returns {Promise<Map<string, import('./api.js').JobState>>}
   */
  async status(topic, job, options = {}) {
    const query = about(topic, job, options);
    try {
      return await this.#sender.send(topic, () => ({ method: 'GET', path: '/v1/find', query }), states, options.signal);
    } catch (error) {
      if (isUnknownJob(error)) return new Map();
      throw error;
    }
  }

  /**
   * Like `status` for one Channel, but with the job's attempts, its due time and the error of its dead letter. The result
   * is undefined if the Topic doesn't store the job.
   *
   * @param {string} topic
   * @param {import('./api.js').JobName} job Its message ID or its unique ID.
   * @param {import('./api.js').CallOptions & { channel: string }} options
   * @returns {Promise<import('./api.js').JobDetails | undefined>}
   */
  async details(topic, job, options) {
    const query = about(topic, job, options);
    return await new FailedJobs(this.#sender, topic, options).details(query);
  }

  /**
   * Returns one page of a Channel's dead letters, from all Brokers. Check `partial` before you rely on it.
   *
   * A user's token needs the right to subscribe to the dead-letter Topic.
   *
   * @param {string} topic
   * @param {import('./api.js').FailedOptions} options
   * @returns {Promise<import('./api.js').FailedPage>}
   */
  async failed(topic, options) {
    refuseUnknown(options, [...CHANGE_OPTIONS, 'after', 'limit']);
    return await new FailedJobs(this.#sender, topic, options).list(options);
  }

  /**
   * Moves dead letters back into their Channel with fresh attempts, and returns how many it moved. Jobs that aren't dead
   * letters any more are skipped. A user's token needs the right to publish to the Topic, and what `failed` needs.
   *
   * @param {string} topic
   * @param {import('./api.js').Chosen} jobs
   * @param {import('./api.js').ChannelOptions} options
   * @returns {Promise<number>}
   */
  async retry(topic, jobs, options) {
    refuseUnknown(options, CHANGE_OPTIONS);
    return await new FailedJobs(this.#sender, topic, options).change('retry', jobs);
  }

  /**
   * Like `retry`, but deletes the dead letters. It doesn't need the right to publish.
   *
   * @param {string} topic
   * @param {import('./api.js').Chosen} jobs
   * @param {import('./api.js').ChannelOptions} options
   * @returns {Promise<number>}
   */
  async discard(topic, jobs, options) {
    refuseUnknown(options, CHANGE_OPTIONS);
    return await new FailedJobs(this.#sender, topic, options).change('discard', jobs);
  }

  /**
   * Makes a worker that calls `handler` for each job. Start it with `run()`.
   *
   * @param {import('./api.js').WorkerOptions} options
   * @param {import('./api.js').Handler} handler
   * @returns {import('./api.js').Worker}
   */
  worker(options, handler) {
    return new QueueWorker(this.#endpoint, singleSettings(options, handler), this.#log);
  }

  /**
   * Like `worker`, but `handler` gets several jobs at once. It never waits for a batch to fill. Jobs that have been
   * delivered before arrive one at a time, so a bad job costs the rest of its batch only one attempt.
   *
   * @param {import('./api.js').BatchWorkerOptions} options
   * @param {import('./api.js').BatchHandler} handler
   * @returns {import('./api.js').Worker}
   */
  batchWorker(options, handler) {
    return new QueueWorker(this.#endpoint, batchSettings(options, handler), this.#log);
  }
}

/**
 * @param {import('./api.js').PublishOptions} options
 * @param {string[]} known
 */
function checkPublishOptions(options, known) {
  refuseUnknown(options, known);
  const { onDuplicate, replace } = options;
  if (onDuplicate !== undefined && typeof onDuplicate !== 'function') {
    throw new TypeError(`onDuplicate must be a function, not ${typeof onDuplicate}`);
  }
  if (replace !== undefined && typeof replace !== 'boolean') {
    throw new TypeError(`replace must be true or false, not ${inspect(replace)}`);
  }
}

/**
 * @param {string} topic
 * @param {import('./api.js').JobName} job
 * @param {{ channel?: string }} options
 * @returns {import('./transport.js').Query}
 */
function about(topic, job, options) {
  refuseUnknown(options, ['channel', 'signal']);
  const where = options.channel === undefined ? {} : { channel: options.channel };
  if (typeof job !== 'object' || job === null) return { topic, id: job, ...where };
  refuseUnknown(job, ['uniqueId']);
  return { topic, unique_id: checkedUniqueId(job.uniqueId), ...where };
}

/**
 * A delayed job joins its key's order only when it's due, so it claims nothing.
 *
 * @param {import('./requests.js').Encoded[]} jobs
 * @param {number} delayMs
 * @returns {import('./sender.js').Claim | undefined}
 */
function claimOf(jobs, delayMs) {
  const keys = jobs.map((job) => job.key).filter(Boolean);
  return keys.length > 0 && delayMs === 0 ? { keys } : undefined;
}

module.exports = { Client };
