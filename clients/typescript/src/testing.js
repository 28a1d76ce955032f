// A real, throwaway Broker for your tests.
'use strict';

const { spawn } = require('node:child_process');
const { resolve: absolute } = require('node:path');
const { createInterface } = require('node:readline');

const { Client } = require('./client.js');
const { QueueError } = require('./errors.js');

const START_MS = 60_000;
const SETTINGS = {
  RUSTQUEUE_TCP_ADDRESS: '127.0.0.1:0',
  RUSTQUEUE_HTTP_ADDRESS: '127.0.0.1:0',
  RUSTQUEUE_LOG_FORMAT: 'json',
  RUST_LOG: 'info',
};

/**
 * @typedef {object} TestBroker
 * @property {Client} client A client for this Broker.
 * @property {() => Promise<void>} stop Stops the Broker, which deletes its data.
 */

/**
 * Starts `rustqueued --dev` from the PATH on free ports.
 *
 * @param {{ topicsFile?: string }} [options] The topics file declares Topics, Channels and their limits.
 * @returns {Promise<TestBroker>}
 */
async function startBroker({ topicsFile } = {}) {
  /** @type {NodeJS.ProcessEnv} */
  const env = { ...process.env, ...SETTINGS };
  if (topicsFile !== undefined) env.RUSTQUEUE_TOPICS_FILE = absolute(topicsFile);

  const broker = spawn('rustqueued', ['--dev'], { env });
  const terminate = () => broker.kill();
  process.on('exit', terminate);
  const closed = new Promise((resolve) => broker.on('close', resolve)).then(() => void process.off('exit', terminate));
  const watchdog = setTimeout(() => broker.kill('SIGKILL'), START_MS);
  const port = await readPort(broker).finally(() => clearTimeout(watchdog));
  return {
    client: new Client({ url: `http://127.0.0.1:${port}` }),
    stop() {
      terminate();
      return closed;
    },
  };
}

/**
 * Keeps reading the log afterwards, because the Broker would block on a full pipe.
 *
 * @param {import('node:child_process').ChildProcessWithoutNullStreams} broker
 * @returns {Promise<string>}
 */
function readPort(broker) {
  return new Promise((resolve, reject) => {
    /** @type {string[]} */
    let lastLines = [];
    for (const input of [broker.stdout, broker.stderr]) {
      createInterface({ input }).on('line', (line) => {
        lastLines = [...lastLines.slice(-9), line];
        if (line.includes('"message":"serving"')) resolve(JSON.parse(line).fields.http);
      });
    }
    broker.on('error', (cause) => {
      reject(new QueueError(`cannot start rustqueued (${cause.message}). Check that it is on the PATH`, { cause }));
    });
    broker.on('close', () => reject(new QueueError(`rustqueued did not start:\n${lastLines.join('\n')}`)));
  });
}

module.exports = { startBroker };
