// A worker whose jobs say how many milliseconds to sleep. After SIGTERM, it prints when each ran. ../ahead.py runs it.
const { setTimeout: sleep } = require('node:timers/promises');

const { Client } = require(`${process.env.LIBRARIES}/typescript`);

const [url, topics] = process.argv.slice(2);
const now = () => (performance.timeOrigin + performance.now()) / 1000;
const runs = [];

async function handle(job) {
  const began = now();
  const { ms } = job.json();
  if (ms === 0) return;
  await sleep(ms);
  runs.push([job.id, began, now()]);
}

new Client({ url }).worker({ topics, channel: 'workers' }, handle).run().then(() => console.log(JSON.stringify(runs)));
