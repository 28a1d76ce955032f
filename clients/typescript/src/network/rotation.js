// Decides which Topic to ask next.
//
// A round asks each Topic in order without waiting, and ends at the first that has jobs. If none has, it waits on the
// most urgent one. Every tenth round starts at one of the later Topics, so that none of them starves.

const WAIT_MS = 1000; // A receive is never interrupted, so an idle worker takes this long to stop.
const EMPTY_MS = 100; // A Topic that was just empty is skipped for this long.
const FAIR_ROUND = 10;

/** @typedef {{ topic: string, waitMs: number }} Turn */

export class Rotation {
  #topics;
  #rounds = 0;
  /** @type {Map<string, number>} */
  #skipUntil = new Map();
  /** @type {string[] | undefined} The Topics that the current round has yet to ask. */
  #round;

  /** @param {string[]} topics */
  constructor(topics) {
    this.#topics = topics;
  }

  /** @returns {Turn} */
  nextTurn() {
    this.#round ??= this.#startRound();
    const topic = this.#round.shift();
    if (topic !== undefined) return { topic, waitMs: 0 };
    this.#round = undefined;
    return { topic: /** @type {string} */ (this.#topics[0]), waitMs: WAIT_MS };
  }

  /**
   * @param {string} topic
   * @param {boolean} hadJobs
   */
  record(topic, hadJobs) {
    if (hadJobs) this.#round = undefined;
    else this.#skipUntil.set(topic, performance.now() + EMPTY_MS);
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
}
