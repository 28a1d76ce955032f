"""A transactional outbox in Postgres, for asyncpg. docs/guides/python.md explains it."""
import asyncio
import json
import logging
from typing import Any

import asyncpg
import rustqueue

SCHEMA = """
CREATE TABLE IF NOT EXISTS outbox (
    id bigserial PRIMARY KEY, topic text NOT NULL, body text NOT NULL, key text, traceparent text,
    due_at timestamptz NOT NULL, message_id text, error text, retry_at timestamptz NOT NULL DEFAULT now());
CREATE INDEX IF NOT EXISTS outbox_unpublished ON outbox (topic, id) WHERE message_id IS NULL;
"""
UNPUBLISHED = """
SELECT id, body, key, traceparent, extract(epoch FROM due_at - now())::float AS delay FROM outbox
WHERE topic = $1 AND message_id IS NULL AND retry_at <= now() ORDER BY id LIMIT 500
"""
INSERT = """
INSERT INTO outbox (topic, body, key, traceparent, due_at) VALUES ($1, $2, $3, $4, now() + make_interval(secs => $5)) RETURNING id
"""
RECORD = "UPDATE outbox SET message_id = $2, error = $3, retry_at = now() + interval '1 minute' WHERE id = $1"

Outcome = tuple[int, str | None, str | None]  # A row's ID, and its message ID or why it was refused.


async def enqueue(db: Any, topic: str, value: object, *, key: str | None = None, traceparent: str | None = None,
                  delay: float = 0) -> int:
    """Call it inside your transaction. Returns the ID of the row, which later gets the job's `message_id`."""
    row: int = await db.fetchval(INSERT, topic, json.dumps(value), key, traceparent, delay)
    return row


async def relay(pool: asyncpg.Pool, queue: rustqueue.AsyncClient, topic: str) -> None:
    """Runs until it's cancelled. Each Topic has its own, so one that is full or away delays no other."""
    while True:
        try:
            if await publish_some(pool, queue, topic):
                continue
        except Exception:
            logging.exception("the outbox of %s failed, and will try again", topic)
        await asyncio.sleep(0.2)


async def publish_some(pool: asyncpg.Pool, queue: rustqueue.AsyncClient, topic: str) -> bool:
    async with pool.acquire() as db, db.transaction():
        # With several replicas, only one publishes at a time. That keeps each key's jobs in order.
        if not await db.fetchval("SELECT pg_try_advisory_xact_lock(hashtext($1))", "outbox " + topic):
            return False
        rows = await db.fetch(UNPUBLISHED, topic)
        # A delayed job has no place in its key's order, so each can go alone.
        batches = [[row for row in rows if row["delay"] <= 0], *([row] for row in rows if row["delay"] > 0)]
        groups = await asyncio.gather(*(publish_in_order(queue, topic, batch) for batch in batches if batch))
        await db.executemany(RECORD, [outcome for group in groups for outcome in group])
        return any(groups)


async def publish_in_order(queue: rustqueue.AsyncClient, topic: str, rows: list[asyncpg.Record]) -> list[Outcome]:
    """Rows that meet an outage get no outcome, so they keep their turn."""
    messages = [rustqueue.Message(row["body"], row["key"], row["traceparent"]) for row in rows]
    try:
        ids = await queue.publish_many(topic, messages, delay=max(0, rows[0]["delay"]))
    except rustqueue.PartialPublish as error:
        ids = list(error.ids)
    except (rustqueue.Error, ValueError) as error:
        if isinstance(error, rustqueue.Error) and error.retryable:
            return []
        if len(rows) == 1:
            logging.error("the queue refused row %d of the outbox: %s", rows[0]["id"], error)
            return [(rows[0]["id"], None, str(error))]
        # Halving finds the refused row. The rest waits for the next round.
        return await publish_in_order(queue, topic, rows[: len(rows) // 2])
    return [(row["id"], id, None) for row, id in zip(rows, ids, strict=False)]
