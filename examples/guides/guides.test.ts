// The test that docs/guides/testing.md shows.
import assert from 'node:assert/strict';
import test from 'node:test';
import { startBroker } from 'rustqueue/testing';

import { cancelReminder, scheduleReminder } from './guides.ts';

test('a reminder is cancelled', async (t) => {
  const { client: queue, stop } = await startBroker({ topicsFile: 'topics.toml' });
  t.after(stop);
  const messageId = await scheduleReminder(queue, 7);
  assert.equal((await queue.status('emails', messageId)).get('sender'), 'deferred');
  assert.equal(await cancelReminder(queue, messageId), 'cancelled');
});
