// Decides which Topics to ask next.
//
// A round asks each Topic in order without waiting, and ends at the first that has jobs. If none has, it waits on the
// most urgent one. Every tenth round starts at one of the later Topics, so that none of them starves.
//
// An empty Topic takes the proxy 10 ms, so a long round asks more and more Topics at once. The empty ones are then skipped
// for as long as the round took, which leaves a busy Topic at least half of the time.
'use strict';

const WAIT_MS = 1000; // A receive is never interrupted, so an idle worker takes this long to stop.
const SHORTEST_SKIP_MS = 100;
const LONGEST_SKIP_MS = 1000;
const FAIR_ROUND = 10;
const WIDENING = 4; // A turn asks one Topic for each this many that the round has found empty.

class Rotation {
  #topics;
  #rounds = 0;
  /** @type {Map<string, number>} */
  #skipUntil = new Map();
  /** @type {string[] | undefined} Of the current round. */
  #unasked;
  /** @type {string[]} */
  #empty = [];
  #began = 0;

  /** @param {string[]} topics */
  constructor(topics) {
    this.#topics = topics;
  }

  /**
   * Returns up to `most` Topics, and how long to wait on them.
   *
   * @param {number} most
   */
  nextTurn(most) {
    if (!this.#unasked) {
      this.#unasked = this.#startRound();
      this.#began = performance.now();
    }
    if (this.#unasked.length === 0) {
      this.#endRound();
      return { topics: this.#topics.slice(0, 1), waitMs: WAIT_MS };
    }
    const width = Math.max(1, Math.min(Math.floor(this.#empty.length / WIDENING), most));
    return { topics: this.#unasked.splice(0, width), waitMs: 0 };
  }

  /** Whether the next round starts at the most urgent Topic. */
  get firstIsNext() {
    return this.#topics.length === 1 || (this.#rounds + 1) % FAIR_ROUND !== 0;
  }

  /** A round of only the most urgent Topic. It doesn't wait, because new jobs should go to an idle worker. */
  turnAhead() {
    this.#rounds += 1;
    return { topics: this.#topics.slice(0, 1), waitMs: 0 };
  }

  /**
   * @param {string[]} empty
   * @param {boolean} hadJobs
   */
  record(empty, hadJobs) {
    this.#empty.push(...empty);
    if (!this.#unasked) this.#began = performance.now(); // The wait was no part of a round.
    if (hadJobs || !this.#unasked) this.#endRound();
  }

  #startRound() {
    const laterTopics = this.#topics.length - 1;
    if (laterTopics === 0) return [];
    this.#rounds += 1;
    const first = this.#rounds % FAIR_ROUND === 0 ? 1 + ((this.#rounds / FAIR_ROUND) % laterTopics) : 0;
    const now = performance.now();
    const order = [...this.#topics.slice(first), ...this.#topics.slice(0, first)];
    return order.filter((topic) => (this.#skipUntil.get(topic) ?? 0) <= now);
  }

  #endRound() {
    const now = performance.now();
    const until = now + Math.min(Math.max(now - this.#began, SHORTEST_SKIP_MS), LONGEST_SKIP_MS);
    for (const topic of this.#empty.splice(0)) this.#skipUntil.set(topic, until);
    this.#unasked = undefined;
  }
}

module.exports = { Rotation };
