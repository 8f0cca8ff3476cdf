"""Runs failing tasks as a worker does, and prints a line for each event that Sentry would get."""

import asyncio
import logging

import django
import sentry_sdk
from sentry_sdk.integrations.logging import LoggingIntegration

import emq
from emq.testing import run_until_empty


def show(event, hint):
    kind = event["exception"]["values"][-1]["type"] if "exception" in event else "message"
    print(event.get("tags", {}).get("emq.task"), kind)


async def work(url):
    from emq.django.project_workload import ProjectWorkload

    async with emq.connect(url) as conn:
        options = emq.WorkerOptions(concurrency=1, max_attempts=1)
        await run_until_empty(conn.queue("default"), ProjectWorkload(), options=options, skip_delays=True)


if __name__ == "__main__":
    # As in sentry-sdk 2, errors in the log are events, and nothing recognizes an exception from another thread.
    sentry_sdk.init(
        "http://key@sentry.example/1",
        before_send=show,
        send_client_reports=False,
        default_integrations=False,
        integrations=[LoggingIntegration(event_level=logging.ERROR)],
    )
    django.setup()
    from demo import tasks

    tasks.fail.enqueue()
    tasks.fail_async.enqueue()
    tasks.succeed_on.enqueue(3)
    tasks.succeed_on.enqueue(4)
    tasks.hang.enqueue()
    asyncio.run(work(tasks.fail.get_backend().url))
