"""A FastAPI service that enqueues jobs with its transactions, and handles them itself. Run it with `uvicorn web:app`.

The variables PGHOST, PGUSER and PGDATABASE say where Postgres is. Start the Broker with this folder's topics.toml.
"""
import asyncio
import contextlib
from collections.abc import AsyncIterator

import asyncpg
import outbox
import rustqueue
from fastapi import FastAPI, Response

SCHEMA = "CREATE TABLE IF NOT EXISTS orders (id bigserial PRIMARY KEY, customer text NOT NULL, invoiced_at timestamptz);"


async def invoice(job: rustqueue.Job) -> None:
    await app.state.pool.execute("UPDATE orders SET invoiced_at = now() WHERE id = $1 AND invoiced_at IS NULL", job.json()["order"])


@contextlib.asynccontextmanager
async def lifespan(app: FastAPI) -> AsyncIterator[None]:
    async with asyncpg.create_pool() as pool, rustqueue.AsyncClient() as queue:
        await pool.execute(SCHEMA + outbox.SCHEMA)
        app.state.pool, app.state.worker = pool, queue.worker("invoices", "billing", invoice)
        tasks = [asyncio.create_task(app.state.worker.run()), asyncio.create_task(outbox.relay(pool, queue, "invoices"))]
        yield
        for task in tasks:
            task.cancel()
        await asyncio.wait(tasks)  # Running handlers get their grace period before the pool closes.


app = FastAPI(lifespan=lifespan)


@app.get("/healthz")
async def health() -> Response:
    return Response(status_code=200 if app.state.worker.healthy else 503)


@app.post("/orders")
async def place_order(customer: str, invoice_in: float = 0) -> int:
    async with app.state.pool.acquire() as db, db.transaction():
        order: int = await db.fetchval("INSERT INTO orders (customer) VALUES ($1) RETURNING id", customer)
        await outbox.enqueue(db, "invoices", {"order": order}, key=customer, delay=invoice_in)
    return order
