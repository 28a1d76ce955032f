// Decides how many jobs to ask for, and which of them to keep.
//
// A job that has been delivered before runs alone, in case it's the bad one. If it kills the process, every job that the
// worker holds loses an attempt, so the worker keeps only as many such jobs as it can start at once.
//
// After giving jobs back, the worker asks for one job per slot until it has received as many again, and then for as
// long as retries keep coming. Otherwise it would receive and give back a whole batch for each job that it runs.
import { BATCH_LIMIT } from './settings.js';

/** @typedef {import('./courier.js').Held} Held */

export class Intake {
  #size;
  #owed = 0; // How many more jobs to receive before asking for whole batches again.

  /** @param {number} size */
  constructor(size) {
    this.#size = size;
  }

  /** @param {number} free */
  count(free) {
    return Math.min(this.#owed > 0 ? free : free * this.#size, BATCH_LIMIT);
  }

  /**
   * Returns the jobs of each handler call in order, and the jobs to give back.
   *
   * @param {Held[]} held
   * @param {number} free
   */
  split(held, free) {
    const fresh = held.filter(({ delivery }) => delivery.attempts <= 1);
    const retried = held.filter(({ delivery }) => delivery.attempts > 1);
    const surplus = retried.slice(free);
    this.#owed = Math.max(this.#owed - held.length, surplus.length, this.#owed > 0 && retried.length > 0 ? 1 : 0);
    const groups = retried.slice(0, free).map((one) => [one]);
    while (fresh.length > 0) groups.push(fresh.splice(0, this.#size));
    return { groups, surplus };
  }
}
