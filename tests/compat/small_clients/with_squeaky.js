// squeaky, with the command line that small_clients_test.py describes.
"use strict";
const assert = require("assert");
const { Publisher, Subscriber } = require("squeaky");

const [mode, address, topic, ...bodies] = process.argv.slice(2);
const [host, port] = address.split(":");
const server = { host, port: Number(port) };

function consume() {
  new Subscriber({ ...server, topic, channel: "work" }).on("message", (message) => {
    console.log(`attempt ${message.attempts}: ${message.body}`);
    return message.attempts === 1 || mode === "fail" ? message.requeue(0) : message.finish();
  });
}

async function produce() {
  const publisher = new Publisher(server);
  for (const data of mode === "batch" ? [bodies.slice(0, -1), bodies.at(-1)] : bodies) {
    assert.strictEqual(await publisher.publish(topic, data), "OK");
  }
  await publisher.close();
}

if (mode === "consume" || mode === "fail") consume();
else produce();
