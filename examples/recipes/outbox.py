"""A transactional outbox in Postgres, for asyncpg. docs/guides/recipes.md explains it.

Each row's job has a unique ID, so its Topic needs `unique_seconds` and a `home`, as in topics.toml.
"""
import asyncio
import json
import logging
import uuid
from typing import Any

import asyncpg
import rustqueue

SCHEMA = """
CREATE TABLE IF NOT EXISTS outbox (
    id bigserial PRIMARY KEY, topic text NOT NULL, unique_id text NOT NULL, body text NOT NULL, key text, traceparent text,
    due_at timestamptz NOT NULL, error text, retry_at timestamptz NOT NULL DEFAULT now());
CREATE INDEX IF NOT EXISTS outbox_by_topic ON outbox (topic, id);
"""
UNPUBLISHED = """
SELECT id, unique_id, body, key, traceparent, extract(epoch FROM due_at - now())::float AS delay FROM outbox
WHERE topic = $1 AND retry_at <= now() ORDER BY id LIMIT 500
"""
INSERT = """
INSERT INTO outbox (topic, unique_id, body, key, traceparent, due_at) VALUES ($1, $2, $3, $4, $5, now() + make_interval(secs => $6))
"""
POSTPONE = "UPDATE outbox SET error = $2, retry_at = now() + interval '1 minute' WHERE id = $1"

Outcome = tuple[int, str | None]  # A row's ID, and why it was refused, if it was.


async def enqueue(db: Any, topic: str, value: object, *, unique_id: str | None = None, key: str | None = None,
                  traceparent: str | None = None, delay: float = 0) -> str:
    """Call it inside your transaction. Returns the job's unique ID, which is a random one unless you choose it."""
    unique_id = unique_id or str(uuid.uuid4())
    await db.execute(INSERT, topic, unique_id, json.dumps(value), key, traceparent, delay)
    return unique_id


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
        outcomes = [outcome for group in groups for outcome in group]
        # After a crash at this point, the rows are published again, and the queue drops them as duplicates.
        await db.execute("DELETE FROM outbox WHERE id = ANY($1)", [id for id, error in outcomes if not error])
        await db.executemany(POSTPONE, [(id, error) for id, error in outcomes if error])
        return bool(outcomes)


async def publish_in_order(queue: rustqueue.AsyncClient, topic: str, rows: list[asyncpg.Record]) -> list[Outcome]:
    """Rows that meet an outage get no outcome, so they keep their turn."""
    messages = [rustqueue.Message(row["body"], row["key"], row["traceparent"], row["unique_id"]) for row in rows]
    try:
        await queue.publish_many(topic, messages, delay=rows[0]["delay"])
    except rustqueue.PartialPublish as error:
        rows = rows[: len(error.ids)]
    except (rustqueue.Error, ValueError) as error:
        if isinstance(error, rustqueue.Error) and error.retryable:
            return []
        if len(rows) == 1:
            logging.error("the queue refused row %d of the outbox: %s", rows[0]["id"], error)
            return [(rows[0]["id"], str(error))]
        # Halving finds the refused row. The rest waits for the next round.
        return await publish_in_order(queue, topic, rows[: len(rows) // 2])
    return [(row["id"], None) for row in rows]
