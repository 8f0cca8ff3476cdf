"""Runs plain emq tasks before and after PostgreSQL drops their connections, and prints what happened as JSON.

It uses the database in DATABASE_URL and the queue server in REDIS_URL.
"""

import asyncio
import json
import os
import sys

import django
import psycopg
from asgiref.sync import sync_to_async
from django.conf import settings
from django.db import connections, transaction

import emq

DATABASE_URL = os.environ["DATABASE_URL"]


def database(pool=False, **extra):
    options = psycopg.conninfo.conninfo_to_dict(DATABASE_URL)
    name = options.pop("dbname")
    return {
        "ENGINE": "django.db.backends.postgresql",
        "NAME": name,
        "OPTIONS": {**options, "pool": pool},
        **extra,
    }


settings.configure(
    DATABASES={
        "default": database(),
        "persistent": database(CONN_MAX_AGE=None),
        "checked": database(CONN_MAX_AGE=None, CONN_HEALTH_CHECKS=True),
        "pooled": database({"min_size": 1, "max_size": 1}),
    }
)
django.setup()

app = emq.App()


def backend_pids() -> dict[str, int]:
    pids = {}
    for alias in connections:
        with connections[alias].cursor() as cursor:
            pids[alias] = cursor.execute("SELECT pg_backend_pid()").fetchone()[0]
    return pids


@app.task(attempts=1)
async def on_loop() -> dict[str, int]:
    return await sync_to_async(backend_pids)()


@app.task(attempts=1)
def leave_a_transaction_open() -> None:
    transaction.atomic("persistent").__enter__()


in_thread = app.task(name="in_thread", attempts=1)(backend_pids)
in_process = app.task(name="in_process", attempts=1, process=True)(backend_pids)


def drop_connections() -> None:
    with psycopg.connect(DATABASE_URL, autocommit=True) as own:
        own.execute(
            "SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity "
            "WHERE datname = current_database() AND backend_type = 'client backend' AND pid <> pg_backend_pid()"
        )


async def main(queue_name: str) -> None:
    async with emq.connect(os.environ["REDIS_URL"]) as conn:
        queue, users = conn.queue(queue_name), (in_thread, in_process, on_loop)
        handler = emq.tasks(*users, leave_a_transaction_open)
        worker = emq.Worker(queue, handler, options=emq.WorkerOptions(concurrency=1))
        running = asyncio.create_task(worker.run())

        async def run(*tasks):
            return {
                task.name: await (await task.using(queue=queue_name).aenqueue()).result(100) for task in tasks
            }

        rounds = [await run(*users), await run(*users)]
        await run(leave_a_transaction_open)
        await run(in_thread)
        await asyncio.to_thread(drop_connections)
        rounds.append(await run(*users))
        worker.stop()
        await running
    connections["pooled"].close_pool()
    print(json.dumps(rounds))


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1]))
