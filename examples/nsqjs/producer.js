// Publishes each line of standard input as a job, through the proxy or to a single Broker.
//
//   npm install
//   echo hello | node producer.js orders 127.0.0.1:4150
'use strict';
const { randomUUID } = require('node:crypto');
const readline = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');
const { Writer } = require('nsqjs');
const { parseCommandLine } = require('./credentials');

const PATIENCE_MS = 120_000;
const RESPONSE_MS = 70_000; // The proxy gives up on a silent Broker after 60 s.
const PERMANENT = /E_BAD_|E_INVALID|E_UNAUTHORIZED|E_AUTH_FIRST/; // No retry cures these errors.

// A Writer never reconnects, so this replaces it after a failure.
class Producer {
  #writer = null;
  #fail = () => {};

  constructor(host, port, options) {
    this.host = host;
    this.port = port;
    this.options = options;
  }

  // Await one at a time for each Producer, because nsqjs gives one publish's error to all that are pending.
  async publish(topic, body) {
    const deadline = Date.now() + PATIENCE_MS;
    for (let pause = 100; ; pause = Math.min(2 * pause, 3000)) {
      try {
        return await this.#attempt(topic, body);
      } catch (error) {
        this.close();
        if (PERMANENT.test(error.message) || Date.now() > deadline) throw error;
        console.warn(`publishing again in ${pause} ms: ${error.message}`);
        await sleep(pause);
      }
    }
  }

  close() {
    const writer = this.#writer;
    this.#writer = null;
    writer?.close();
  }

  #attempt(topic, body) {
    const timer = setTimeout(() => this.#fail(new Error('no response')), RESPONSE_MS);
    return new Promise((resolve, reject) => {
      this.#fail = reject;
      const send = () => this.#writer?.publish(topic, body, (error) => (error ? reject(error) : resolve()));
      if (this.#writer) send();
      else this.#connect(send);
    }).finally(() => clearTimeout(timer));
  }

  #connect(onReady) {
    const writer = (this.#writer = new Writer(this.host, this.port, this.options));
    const lose = (error) => {
      if (this.#writer !== writer) return;
      this.#fail(error);
      this.close();
    };
    writer.once('ready', onReady).on('error', lose);
    writer.on('closed', () => lose(new Error('the connection closed')));
    writer.connect();
  }
}

async function main({ positionals: [topic, address = ''], secured }) {
  const [, host, port] = /^\[?(.+?)\]?:(\d+)$/.exec(address) ?? [];
  if (!port) throw new Error('usage: producer.js [FLAGS] TOPIC HOST:PORT');
  const producer = new Producer(host, Number(port), secured);
  for await (const text of readline.createInterface({ input: process.stdin })) {
    // A retry can store the job twice, so every attempt has the same key. Prefer one of your own, such as an order number.
    await producer.publish(topic, JSON.stringify({ key: randomUUID(), text }));
  }
  producer.close();
}

main(parseCommandLine()).catch((error) => {
  console.error(error.message);
  process.exit(1);
});
