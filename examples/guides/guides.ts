// The TypeScript code of the guides. README.md shows how to run each example.
import { Client, Permanent, Snooze, type CancelResult, type Job } from 'rustqueue';

export { cancelReminder, scheduleReminder };

// docs/guides/publishing.md

async function publish(): Promise<void> {
  const queue = new Client();
  const messageId = await queue.publishJson('emails', { order: 7 });
  console.log(messageId);
}

function startImport(queue: Client, paths: string[]): Promise<string[]> {
  return queue.publishMany('imports', paths);
}

// docs/guides/workers.md

async function sendEmail(job: Job): Promise<void> {
  await mailConfirmation(job.json<{ order: number }>().order);
}

async function runSender(queue: Client): Promise<void> {
  await queue.worker({ topics: 'emails', channel: 'sender', concurrency: 16 }, sendEmail).run();
}

type Email = { order: number };

async function runTyped(queue: Client): Promise<void> {
  const emails = queue.topic<Email>('emails');
  await emails.publish({ order: 8 });
  await emails.worker({ channel: 'sender' }, (job) => mailConfirmation(job.data.order)).run();
}

async function runThumbnails(queue: Client): Promise<void> {
  await queue.worker({ topics: ['uploads', 'imports'], channel: 'thumbnails' }, makeThumbnail).run();
}

async function runCatalog(queue: Client): Promise<void> {
  await queue.batchWorker({ topics: 'imports', channel: 'catalog', size: 100 }, insertRows).run();
}

// docs/guides/retries.md

async function charge(job: Job): Promise<void> {
  const status = await callApi(job.text());
  if (status === 402) throw new Permanent('the card was declined');
  if (status === 429) throw new Snooze(30_000);
  if (status !== 200) throw new Error(`HTTP ${status}`);
}

async function runBilling(queue: Client): Promise<void> {
  const backoff = (attempts: number) => 60_000 * attempts;
  await queue.worker({ topics: 'charges', channel: 'billing', backoff }, charge).run();
}

async function retryOldest(queue: Client): Promise<number> {
  const page = await queue.failed('charges', { channel: 'billing' });
  for (const job of page.jobs) console.log(job.id, job.error);
  return queue.retry('charges', page.jobs, { channel: 'billing' });
}

// docs/guides/delayed-jobs.md

function scheduleReminder(queue: Client, order: number): Promise<string> {
  return queue.publishJson('emails', { order }, { delayMs: 3 * 86_400_000 });
}

function cancelReminder(queue: Client, messageId: string): Promise<CancelResult> {
  return queue.cancel('emails', messageId, { channel: 'sender' });
}

// docs/guides/unique-ids.md

async function onPayment(queue: Client, eventId: string, body: string): Promise<void> {
  const onDuplicate = () => console.log('already have', eventId);
  await queue.publish('payments', body, { uniqueId: eventId, onDuplicate });
}

async function onEdit(queue: Client, document: string): Promise<void> {
  await queue.publish('jobs.index', document, { uniqueId: document, delayMs: 30_000, replace: true });
}

async function onDelete(queue: Client, document: string): Promise<void> {
  await queue.cancel('jobs.index', { uniqueId: document });
}

// docs/guides/schedules.md

async function runReports(queue: Client): Promise<void> {
  const options = { topics: 'nightly-report', channel: 'build' };
  await queue.worker(options, (job) => writeReport(job.text().slice(0, 10))).run();
}

// docs/guides/limits-and-keys.md

async function onChange(queue: Client, tenant: string, change: string): Promise<void> {
  await queue.publish('accounts', change, { key: tenant });
}

async function sync(job: Job): Promise<void> {
  const status = await callApi(job.text());
  if (status === 429) throw new Snooze(30_000, { pauseKey: true });
  if (status !== 200) throw new Error(`HTTP ${status}`);
}

// docs/guides/recipes.md

async function sendWebhook(job: Job): Promise<void> {
  const { id, url, event } = job.json<{ id: string; url: string; event: unknown }>();
  const response = await fetch(url, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json', 'Idempotency-Key': id },
    body: JSON.stringify(event),
    redirect: 'manual',
    signal: AbortSignal.any([job.signal, AbortSignal.timeout(10_000)]),
  });
  await response.body?.cancel();
  if (response.status === 410) throw new Permanent('the endpoint is gone');
  if (!response.ok) throw new Error(`HTTP ${response.status}`);
}

// The rest stands for your application. It prints what it's asked to do.

async function mailConfirmation(order: number): Promise<void> {
  console.log(`confirmed order ${order}`);
}

async function makeThumbnail(job: Job): Promise<void> {
  console.log(`thumbnail of ${job.text()}`);
}

async function insertRows(jobs: Job[]): Promise<void> {
  console.log(`inserted ${jobs.length} rows`);
}

/** Responds with the status that the body starts with. */
async function callApi(body: string): Promise<number> {
  console.log(`called the API with ${body}`);
  return Number(body.slice(0, 3));
}

async function writeReport(day: string): Promise<void> {
  console.log(`report for ${day}`);
}

if (import.meta.main) {
  const [name = '', ...words] = process.argv.slice(2);
  const [first = '', second = ''] = words;
  const queue = new Client();
  const examples = new Map<string, () => Promise<unknown>>([
    ['publish', publish],
    ['import', async () => console.log((await startImport(queue, words)).length)],
    ['sender', () => runSender(queue)],
    ['typed', () => runTyped(queue)],
    ['thumbnails', () => runThumbnails(queue)],
    ['catalog', () => runCatalog(queue)],
    ['billing', () => runBilling(queue)],
    ['retry', async () => console.log(await retryOldest(queue))],
    ['remind', async () => console.log(await scheduleReminder(queue, 7))],
    ['cancel', async () => console.log(await cancelReminder(queue, first))],
    ['payment', () => onPayment(queue, first, 'paid')],
    ['edit', () => onEdit(queue, first)],
    ['delete', () => onDelete(queue, first)],
    ['reports', () => runReports(queue)],
    ['change', () => onChange(queue, first, second)],
    ['sync', () => queue.worker({ topics: 'accounts', channel: 'sync' }, sync).run()],
    ['webhooks', () => queue.worker({ topics: 'webhooks', channel: 'sender' }, sendWebhook).run()],
  ]);
  const example = examples.get(name);
  if (!example) {
    console.error('name one of these examples:', ...examples.keys());
    process.exit(1);
  }
  await example();
}
