"""A transactional outbox in Postgres, for asyncpg. docs/guides/python.md explains it."""
import asyncio
import collections
import json
import logging
from typing import Any

import asyncpg
import rustqueue

SCHEMA = """
CREATE TABLE IF NOT EXISTS outbox (
    id bigserial PRIMARY KEY, topic text NOT NULL, body text NOT NULL, key text, due_at timestamptz NOT NULL,
    message_id text, error text, retry_at timestamptz NOT NULL DEFAULT now());
CREATE INDEX IF NOT EXISTS outbox_unpublished ON outbox (topic, id) WHERE message_id IS NULL;
"""
UNPUBLISHED = """
SELECT id, body, key, extract(epoch FROM due_at - now())::float AS delay FROM outbox
WHERE topic = $1 AND message_id IS NULL AND retry_at <= now() ORDER BY id LIMIT 500
"""
RECORD = "UPDATE outbox SET message_id = $2, error = $3, retry_at = now() + interval '1 minute' WHERE id = $1"

Outcome = tuple[int, str | None, str | None]  # A row's ID, and its message ID or why it was refused.


async def enqueue(db: Any, topic: str, value: object, *, key: str | None = None, delay: float = 0) -> None:
    """Call it inside your transaction."""
    await db.execute("INSERT INTO outbox (topic, body, key, due_at) VALUES ($1, $2, $3, now() + make_interval(secs => $4))",
                     topic, json.dumps(value), key, delay)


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
        by_key = collections.defaultdict(list)
        for row in await db.fetch(UNPUBLISHED, topic):
            by_key[row["key"] or row["id"]].append(row)
        groups = await asyncio.gather(*(publish_in_order(queue, topic, rows) for rows in by_key.values()))
        await db.executemany(RECORD, [outcome for group in groups for outcome in group])
        return any(groups)


async def publish_in_order(queue: rustqueue.AsyncClient, topic: str, rows: list[asyncpg.Record]) -> list[Outcome]:
    outcomes: list[Outcome] = []
    for row in rows:
        try:
            outcomes.append((row["id"], await queue.publish(topic, row["body"], key=row["key"], delay=row["delay"]), None))
        except (rustqueue.Error, ValueError) as error:
            if isinstance(error, rustqueue.Error) and error.retryable:
                break  # It's an outage, so this row keeps its turn.
            logging.error("the queue refused row %d of the outbox: %s", row["id"], error)
            outcomes.append((row["id"], None, str(error)))
    return outcomes
