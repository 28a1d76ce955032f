// A worker as the application sees it: how it starts and stops, and whether it's healthy.
'use strict';

const { Run } = require('./run.js');
const { refuseUnknown } = require('./settings.js');

/** @type {NodeJS.Signals[]} */
const SIGNALS = ['SIGINT', 'SIGTERM'];
const SERVER_CLOSE_MS = 5000;

class QueueWorker {
  #start;
  /** @type {Set<Run>} */
  #runs = new Set();

  /**
   * @param {import('./endpoint.js').Endpoint} endpoint
   * @param {import('./settings.js').Settings} settings
   * @param {import('./log.js').Log} log
   */
  constructor(endpoint, settings, log) {
    this.#start = () => new Run(endpoint, settings, log);
  }

  get healthy() {
    return this.#runs.size > 0 && [...this.#runs].every((run) => !run.hasFailed);
  }

  /** @param {{ signal?: AbortSignal }} [options] */
  run = async (options = {}) => {
    refuseUnknown(options, ['signal']);
    const { signal } = options;
    if (signal?.aborted) return;
    const run = this.#start();
    /** @type {NodeJS.Signals | undefined} */
    let received;
    const stop = () => run.stop();
    const onSignal = (/** @type {NodeJS.Signals} */ name) => {
      received = name;
      stop();
    };
    const names = signal ? [] : SIGNALS;
    signal?.addEventListener('abort', stop);
    for (const name of names) process.on(name, onSignal);
    this.#runs.add(run);
    try {
      await run.untilStopped();
    } finally {
      this.#runs.delete(run);
      signal?.removeEventListener('abort', stop);
      for (const name of names) process.off(name, onSignal);
      if (received) passOn(received);
    }
  };
}

/**
 * Without our listener, the signal would have ended the process. If nothing else takes care of it, a web server would
 * go on without its worker, so it gets the signal again.
 *
 * @param {NodeJS.Signals} name
 */
function passOn(name) {
  const resend = () => {
    const serves = process.getActiveResourcesInfo().includes('TCPServerWrap');
    if (serves && process.listenerCount(name) === 0) process.kill(process.pid, name);
  };
  setTimeout(resend, SERVER_CLOSE_MS).unref();
}

module.exports = { QueueWorker };
