// Passes our messages to the application's logger.
'use strict';

class Log {
  #logger;

  /** @param {import('./api.js').Logger} logger */
  constructor(logger) {
    this.#logger = logger;
  }

  /** @param {string} message */
  warn(message) {
    this.#logger.warn(`rustqueue: ${message}`);
  }

  /**
   * @param {string} message
   * @param {import('./api.js').Job} job
   */
  error(message, { id, topic, attempts }) {
    if (!this.#logger.error) this.warn(message);
    else this.#logger.error(`rustqueue: ${message}`, { jobId: id, jobTopic: topic, jobAttempt: attempts });
  }
}

module.exports = { Log };
