// Splits an export into parts, and joins them once the last one is done. docs/guides/recipes.md explains it.
import type { DatabaseSync } from 'node:sqlite';
import type { Client } from 'rustqueue';

export type Export = { id: string; parts: number };
export type Part = Export & { index: number };
export type ExportSteps = { writePart(part: Part): Promise<void>; joinParts(whole: Export): Promise<void> };

export function defineExports(queue: Client, db: DatabaseSync, steps: ExportSteps) {
  db.exec('CREATE TABLE IF NOT EXISTS export_parts (export TEXT, part INTEGER, PRIMARY KEY (export, part))');
  const parts = queue.topic<Part>('exports.parts');
  const joins = queue.topic<Export>('exports.joins');

  async function start(whole: Export): Promise<void> {
    const all = Array.from({ length: whole.parts }, (_, index) => ({ ...whole, index }));
    await parts.publishMany(all, { uniqueId: ({ id, index }) => `${id}/${index}` });
  }

  function progress(id: string): number {
    return Number(db.prepare('SELECT count(*) AS done FROM export_parts WHERE export = ?').get(id)?.done);
  }

  const partWorker = parts.worker({ channel: 'worker' }, async ({ data }) => {
    const { index, ...whole } = data;
    await steps.writePart(data);
    db.prepare('INSERT INTO export_parts VALUES (?, ?) ON CONFLICT DO NOTHING').run(whole.id, index);
    if (progress(whole.id) === whole.parts) await joins.publish(whole, { uniqueId: whole.id });
  });
  const joinWorker = joins.worker({ channel: 'worker' }, ({ data }) => steps.joinParts(data));

  return { start, progress, parts, workers: [partWorker, joinWorker] };
}
