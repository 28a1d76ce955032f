// Sends a client's requests and retries them. Publishes that would have to wait anyway share a request.
//
// Each Topic has a lane for plain jobs, one for those whose order matters, one for those with unique IDs, one for those with
// only a trace context, and one for calls that go alone. Calls wait in their lane until the current turn of the event loop has
// made all of its own, or until the lane has room for another request. A key is in one open request at most, so its jobs are
// stored in the order of their calls. A replacement claims its unique ID in the same way.
//
// Once a try may have stored its jobs, all later ones repeat it exactly, so that the Topic's home can recognise them.
'use strict';

const { setTimeout: sleep } = require('node:timers/promises');

const { QueueError } = require('./errors.js');
const { REQUEST_BYTES, chunks, isPlain, publish, stored } = require('./requests.js');
const { Backoff } = require('./retry.js');
const { TIMEOUT_ADVICE, Tries } = require('./transport.js');
const { LONGEST_TIMER_MS } = require('./waiting.js');

const OPEN_MS = 100; // An older request no longer makes publishes wait.
const WORTH_SPLITTING = 32; // jobs
const MOST_REQUESTS = 32; // This bounds the memory of a lane.
// With this many requests in all lanes together, each lane still gets its own few. So stuck Topics can't starve another.
const CROWDED_REQUESTS = 256;
const OWN_REQUESTS = 2;
// A new Topic has no Channel until a worker's receive reaches its Broker, so E_UNROUTED is retried for this long.
const UNROUTED_MS = 5000;

/** @typedef {import('./requests.js').Encoded} Encoded */
/** @typedef {import('./transport.js').Request} Request */
/** @typedef {import('./transport.js').Response} Response */

/**
 * The keys of a call. With `isKept`, they stay claimed after its response, until `Sender.free`.
 *
 * @typedef {{ keys: string[], isKept?: boolean, lane?: Lane }} Claim
 */

/**
 * One caller's wait for a response. With a `job`, it's a publish that may share a request instead of making its own.
 *
 * @typedef {object} Call
 * @property {Encoded | undefined} job
 * @property {Claim | undefined} claim
 * @property {() => Request} request
 * @property {(response: Response) => unknown} decode
 * @property {number} deadline
 * @property {NodeJS.Timeout} timer
 * @property {(result: any) => void} resolve
 * @property {(error: unknown) => void} reject
 * @property {Lane} lane
 * @property {Flight | undefined} flight
 */

/**
 * A request with all its tries.
 *
 * @typedef {object} Flight
 * @property {Set<Call>} calls Those who still wait for it.
 * @property {string[]} keys It frees them when it ends.
 * @property {number} began
 * @property {Tries} tries
 * @property {Request | undefined} request
 * @property {Call[]} members The calls that `request` was made for.
 */

class Lane {
  /** @type {Set<Call>} */
  waiting = new Set();
  waitingBytes = 0;
  /** @type {Flight[]} The oldest comes first. */
  flights = [];
  /** @type {Set<string>} The keys that are on their way. */
  claimed = new Set();
  isDue = false; // It will be tended at the end of this turn.
  /** @type {NodeJS.Timeout | undefined} */
  timer;
  /** @type {QueueError | undefined} That of the latest try. */
  error;

  /**
   * @param {string} topic
   * @param {'plain' | 'keyed' | 'unique' | 'attributes' | 'alone'} kind
   */
  constructor(topic, kind) {
    this.topic = topic;
    this.kind = kind;
  }

  /**
   * How long the next request has to wait, unless another one ends. Two can be open, but the second mustn't be much
   * smaller than the first, because each costs an fsync.
   *
   * @param {boolean} isCrowded
   */
  pauseMs(isCrowded) {
    const first = /** @type {Call} */ (this.waiting.values().next().value);
    if (this.flights.length >= MOST_REQUESTS || this.#holdsBack(first)) return Infinity;
    if (isCrowded && this.flights.length >= OWN_REQUESTS) return OPEN_MS;
    const oldestOpen = this.flights.at((this.flights.at(-1)?.calls.size ?? 0) > this.waiting.size + 1 ? -1 : -2);
    if (!oldestOpen || !first.job || this.waitingBytes >= REQUEST_BYTES) return 0;
    return oldestOpen.began + OPEN_MS - performance.now();
  }

  /** @param {Call} call */
  #holdsBack(call) {
    return call.claim?.keys.some((key) => this.claimed.has(key)) ?? false;
  }

  /** @param {Call} call */
  add(call) {
    this.waiting.add(call);
    this.waitingBytes += call.job?.framedBytes ?? 0;
  }

  /** @param {Call} call */
  remove(call) {
    this.waiting.delete(call);
    this.waitingBytes -= call.job?.framedBytes ?? 0;
  }

  open() {
    const bytesOf = (/** @type {Call} */ call) =>
      call.job && !this.#holdsBack(call) ? call.job.framedBytes : Infinity;
    const calls = chunks(this.waiting, bytesOf).next().value ?? [];
    // With two halves, this thread can serve the callers of one while the other waits for its fsync.
    const isAll = this.flights.length === 0 && calls.length === this.waiting.size;
    if (isAll && calls.length >= WORTH_SPLITTING && !(this.kind === 'keyed' && repeatsKey(calls))) calls.length >>= 1;
    /** @type {Flight} */
    const flight = {
      calls: new Set(calls),
      keys: [],
      began: performance.now(),
      tries: new Tries(),
      request: undefined,
      members: calls,
    };
    for (const call of calls) {
      this.remove(call);
      call.flight = flight;
      if (call.claim) this.#claim(call.claim, flight);
    }
    this.flights.push(flight);
    return flight;
  }

  /**
   * @param {Claim} claim
   * @param {Flight} flight
   */
  #claim(claim, flight) {
    claim.lane = this;
    for (const key of claim.keys) {
      this.claimed.add(key);
      if (!claim.isKept) flight.keys.push(key);
    }
  }
}

class Sender {
  #transport;
  #timeoutMs;
  #warnings;
  /** @type {Map<string, Lane>} */
  #lanes = new Map();
  #flights = 0; // of all lanes

  /**
   * @param {import('./transport.js').Transport} transport
   * @param {number} timeoutMs
   * @param {import('./retry.js').Warnings} warnings
   */
  constructor(transport, timeoutMs, warnings) {
    this.#transport = transport;
    this.#timeoutMs = Math.min(timeoutMs, LONGEST_TIMER_MS);
    this.#warnings = warnings;
  }

  /**
   * @template T
   * @param {string} topic
   * @param {() => Request} request
   * @param {(response: Response) => T} decode
   * @param {AbortSignal} [signal]
   * @param {Encoded} [job]
   * @param {Claim} [claim]
   * @returns {Promise<T>}
   */
  send(topic, request, decode, signal, job, claim) {
    if (typeof topic !== 'string') throw new TypeError(`the Topic must be a string, not ${topic}`);
    if (signal !== undefined && typeof signal?.addEventListener !== 'function') {
      throw new TypeError('signal must be an AbortSignal');
    }
    return new Promise((resolve, reject) => {
      if (signal?.aborted) throw signal.reason;
      const lane = this.#laneOf(topic, job, claim);
      const deadline = performance.now() + this.#timeoutMs;
      const timer = setTimeout(() => this.#timeOut(call), this.#timeoutMs);
      /** @type {Call} */
      const call = { job, claim, request, decode, deadline, timer, resolve, reject, lane, flight: undefined };
      if (signal) this.#watch(call, signal);
      this.#enqueue(call);
    });
  }

  /**
   * The listener goes as soon as the call has ended, because an application may use one signal for all its calls.
   *
   * @param {Call} call
   * @param {AbortSignal} signal
   */
  #watch(call, signal) {
    const onAbort = () => this.#giveUp(call, signal.reason);
    signal.addEventListener('abort', onAbort);
    for (const end of /** @type {const} */ (['resolve', 'reject'])) {
      const settle = call[end];
      call[end] = (result) => {
        signal.removeEventListener('abort', onAbort);
        settle(result);
      };
    }
  }

  /** @param {Claim} claim It was kept. */
  free({ keys, lane }) {
    if (!lane) return;
    for (const key of keys) lane.claimed.delete(key);
    this.#tend(lane);
  }

  /**
   * @param {string} topic
   * @param {Encoded | undefined} job
   * @param {Claim | undefined} claim
   */
  #laneOf(topic, job, claim) {
    const kind = claim ? 'keyed' : !job ? 'alone' : isPlain(job) ? 'plain' : job.uniqueId ? 'unique' : 'attributes';
    let lane = this.#lanes.get(kind + topic);
    if (!lane) this.#lanes.set(kind + topic, (lane = new Lane(topic, kind)));
    return lane;
  }

  /** @param {Call} call */
  #enqueue(call) {
    const { lane } = call;
    lane.add(call);
    if (lane.isDue) return;
    lane.isDue = true;
    process.nextTick(() => {
      lane.isDue = false;
      this.#tend(lane);
    });
  }

  /** @param {Lane} lane */
  #tend(lane) {
    let pauseMs = 0;
    while (lane.waiting.size > 0 && (pauseMs = lane.pauseMs(this.#flights >= CROWDED_REQUESTS)) <= 0) {
      void this.#fly(lane, lane.open());
    }
    clearTimeout(lane.timer);
    if (lane.waiting.size > 0) {
      if (pauseMs < Infinity) lane.timer = setTimeout(() => this.#tend(lane), pauseMs);
    } else if (lane.flights.length === 0 && lane.claimed.size === 0 && !lane.isDue) {
      this.#lanes.delete(lane.kind + lane.topic);
    }
  }

  /** @param {Call} call */
  #timeOut(call) {
    const { lane } = call;
    const silence = `the Topic "${lane.topic}" got no response from ${this.#transport.url} in time. ${TIMEOUT_ADVICE}`;
    this.#giveUp(call, lane.error ?? new QueueError(silence, { retryable: true }));
  }

  /**
   * Leaves the caller out of all further tries, unless they must repeat one.
   *
   * @param {Call} call
   * @param {unknown} reason
   */
  #giveUp(call, reason) {
    const { lane, flight } = call;
    fail([call], reason);
    if (!flight) {
      lane.remove(call);
      this.#tend(lane);
    } else if (flight.calls.size === 0) {
      flight.tries.abort();
    }
  }

  /**
   * @param {Lane} lane
   * @param {Flight} flight
   */
  async #fly(lane, flight) {
    const backoff = new Backoff();
    this.#flights++;
    while (flight.calls.size > 0) {
      try {
        await this.#try(lane, flight);
      } catch (error) {
        const pauseMs = this.#afterFailure(lane, flight, error, backoff);
        if (flight.calls.size > 0) await sleep(pauseMs, undefined, { ref: false });
      }
    }
    this.#flights--;
    lane.flights.splice(lane.flights.indexOf(flight), 1);
    for (const key of flight.keys) lane.claimed.delete(key);
    this.#tend(lane);
  }

  /**
   * @param {Lane} lane
   * @param {Flight} flight
   */
  async #try(lane, flight) {
    if (flight.calls.size < flight.members.length && flight.tries.inDoubt === 0) {
      flight.members = [...flight.calls];
      flight.request = undefined;
    }
    const calls = flight.members;
    const last = /** @type {Call} */ (calls.at(-1));
    const jobs = last.job && calls.map((call) => /** @type {Encoded} */ (call.job));
    const request = (flight.request ??= jobs ? publish(lane.topic, jobs) : last.request());
    request.shared = calls.length > 1;
    const response = await this.#transport.send(request, Math.max(last.deadline - performance.now(), 1), flight.tries);
    const results = this.#transport.decoding(() => (jobs ? stored(response, jobs) : [last.decode(response)]));
    lane.error = undefined;
    flight.calls.clear();
    calls.forEach((call, index) => {
      clearTimeout(call.timer);
      call.resolve(results[index]);
    });
  }

  /**
   * Returns the pause before the next try, for the calls that it leaves in the flight.
   *
   * @param {Lane} lane
   * @param {Flight} flight
   * @param {unknown} error
   * @param {Backoff} backoff
   */
  #afterFailure(lane, flight, error, backoff) {
    const calls = [...flight.calls];
    const failure = error instanceof QueueError ? error : undefined;
    const unrouted = failure?.code === 'E_UNROUTED' && performance.now() < flight.began + UNROUTED_MS;
    if (failure && (failure.retryable || unrouted)) {
      const pauseMs = backoff.nextPauseMs();
      const nextTry = performance.now() + pauseMs;
      const expired = calls.filter((call) => call.deadline <= nextTry);
      // The deadline cuts the last try short, so the one before it knows the cause.
      fail(expired, failure.status ? failure : (lane.error ?? failure));
      if (flight.calls.size === 0) return 0;
      lane.error = failure;
      if (!unrouted) this.#warnings.retrying(lane.kind, failure);
      return pauseMs;
    }
    if (flight.members.length > 1 && calls.length > 0 && failure?.status) {
      // The refusal may be the fault of one job, so each goes alone. The calls that wait may have the same keys.
      flight.calls.clear();
      const alone = { job: undefined, flight: undefined, lane: this.#laneOf(lane.topic, undefined, calls[0]?.claim) };
      alone.lane.waiting = new Set([...calls, ...alone.lane.waiting]);
      for (const call of calls) this.#enqueue(Object.assign(call, alone));
    } else {
      fail(calls, error);
    }
    return 0;
  }
}

/** @param {Call[]} calls */
function repeatsKey(calls) {
  return new Set(calls.map((call) => call.job?.key)).size < calls.length;
}

/**
 * @param {Call[]} calls
 * @param {unknown} error
 */
function fail(calls, error) {
  for (const call of calls) {
    clearTimeout(call.timer);
    call.flight?.calls.delete(call);
    call.reject(error);
  }
}

module.exports = { Sender };
