// The background work of a service that hosts many shops. topics.toml has its limits and its schedule.
import type { DatabaseSync } from 'node:sqlite';
import { Snooze, type Client } from 'rustqueue';

import { defineExports, type ExportSteps } from './export.ts';

export type Update = { shop: string; event: string };
export type Steps = ExportSteps & {
  push(update: Update, signal: AbortSignal): Promise<Response>;
  reindex(shop: string): Promise<void>;
  remind(cart: string): Promise<void>;
  report(time: string): Promise<void>;
};

export function defineJobs(queue: Client, db: DatabaseSync, steps: Steps) {
  const updates = queue.topic<Update>('updates');
  const reindexes = queue.topic<{ shop: string }>('later.reindexes');
  const reminders = queue.topic<{ cart: string }>('later.reminders');
  const exports = defineExports(queue, db, steps);

  const workers = [
    updates.worker({ channel: 'push', concurrency: 32, backoff: (attempts) => 200 * attempts }, async (job) => {
      const response = await steps.push(job.data, job.signal);
      if (response.status === 429) throw new Snooze(1000 * Number(response.headers.get('Retry-After') ?? 30), { pauseKey: true });
      if (!response.ok) throw new Error(`HTTP ${response.status}`);
    }),
    reindexes.worker({ channel: 'worker' }, ({ data }) => steps.reindex(data.shop)),
    reminders.worker({ channel: 'worker' }, ({ data }) => steps.remind(data.cart)),
    queue.worker({ topics: 'reports', channel: 'worker' }, (job) => steps.report(job.text())),
    ...exports.workers,
  ];

  return {
    exports,
    onWebhook: (update: Update) => updates.publish(update, { uniqueId: update.event, key: update.shop }),
    onProductChange: (shop: string, delayMs = 30_000) => reindexes.publish({ shop }, { uniqueId: shop, delayMs, replace: true }),
    onCartChange: (cart: string, delayMs = 3_600_000) => reminders.publish({ cart }, { uniqueId: cart, delayMs, replace: true }),
    onCheckout: (cart: string) => reminders.cancel({ uniqueId: cart }, { channel: 'worker', signal: AbortSignal.timeout(2000) }),
    failedUpdates: (after?: string) => updates.failed({ channel: 'push', after }),
    retryUpdate: (id: string) => updates.retry(id, { channel: 'push' }),
    run: (signal: AbortSignal) => Promise.all(workers.map((worker) => worker.run({ signal }))),
  };
}
