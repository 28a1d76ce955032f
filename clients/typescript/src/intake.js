// Decides how many jobs to ask for, and which of them to keep.
//
// A job that has been delivered before gets a handler call of its own, in case it's the bad one. If it kills the process,
// every job that the worker holds loses an attempt, so the worker keeps only as many such jobs as it can start at once.
// Beside a job that the Broker has marked to run alone, it keeps none.
//
// After giving jobs back, the worker asks for one job per slot until it has received as many again, and then for as
// long as retries keep coming. Otherwise it would receive and give back a whole batch for each job that it runs.
'use strict';

const { BATCH_LIMIT } = require('./settings.js');

/** @typedef {import('./courier.js').Held} Held */

class Intake {
  #size;
  #owed = 0; // How many more jobs to receive before asking for whole batches again.
  #ranAlone = false; // Such jobs come in groups, because they have crashed together.

  /** @param {number} size */
  constructor(size) {
    this.#size = size;
  }

  /** @param {number} free */
  count(free) {
    return this.#ranAlone ? 1 : Math.min(this.#owed > 0 ? free : free * this.#size, BATCH_LIMIT);
  }

  /**
   * Returns the jobs of each handler call in order, and the jobs to give back.
   *
   * @param {Held[]} held
   * @param {number} free
   */
  split(held, free) {
    const alone = held.find(({ delivery }) => delivery.runAlone);
    this.#ranAlone = alone !== undefined;
    if (alone) return { groups: [[alone]], surplus: held.filter((one) => one !== alone) };

    const retried = held.filter(({ delivery }) => delivery.attempts > 1);
    const surplus = retried.slice(free);
    this.#owed = Math.max(this.#owed - held.length, surplus.length, this.#owed > 0 && retried.length > 0 ? 1 : 0);
    const groups = retried.slice(0, free).map((one) => [one]);
    /** @type {Held[]} */
    let group = [];
    for (const one of held.filter(({ delivery }) => delivery.attempts <= 1)) {
      if (group.length === this.#size || group[0]?.delivery.topic !== one.delivery.topic) groups.push((group = []));
      group.push(one);
    }
    return { groups, surplus };
  }
}

module.exports = { Intake };
