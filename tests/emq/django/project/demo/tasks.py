import asyncio
import time

import redis
from django.contrib.contenttypes.models import ContentType

import emq
from emq.django import options, report_progress

from .framework import task


@task
def add(a, b=0):
    return a + b


@task
async def add_async(a, b=0):
    report_progress({"step": 1})
    return a + b


@task
def fail():
    report_progress("halfway")
    raise KeyError("boom")


@task
async def fail_async():
    raise KeyError("boom")


@options(attempts=3)
@task(takes_context=True)
def succeed_on(context, attempt):
    if context.attempt < attempt:
        raise OSError(f"attempt {context.attempt}")
    return [context.task_result.id, context.task_result.status, len(context.task_result.errors)]


@task
@options(attempts=3)
def return_a_set():
    return {1}


@task
@options(attempts=3)
def give_up():
    raise emq.Dead("no such customer")


@task
def postpone():
    raise emq.Later(delay_ms=60_000)


@task(takes_context=True)
@options(attempts=2, timeout=0.05)
async def hang(context):
    await asyncio.Event().wait()


@task(takes_context=True)
@options(timeout=0.01)
def overrun(context):
    """Return only once the worker has failed this attempt."""
    result, deadline = context.task_result, time.monotonic() + 60
    while not result.is_finished and time.monotonic() < deadline:
        result.refresh()


@task(takes_context=True)
def watch_self(context):
    """Return the status that another process would see once the progress has arrived."""
    for percent in range(1, 10_001):
        report_progress(percent)
    result, deadline = context.task_result, time.monotonic() + 60
    while result.progress != 10_000 and time.monotonic() < deadline:
        result.refresh()
    return [result.status, result.progress, result.finished_at]


@task
def count_rows():
    return ContentType.objects.filter(app_label="uncommitted").count()


@task
async def count_rows_async():
    return await ContentType.objects.filter(app_label="uncommitted").acount()


@task
def enqueue_follow_up():
    return add.using(queue_name="bulk-mail").enqueue(1, 1).id


@task(queue_name="bulk-mail")
@options(cron="0 3 * * *")
def nightly():
    return "report"


@task(priority=10)
def urgent():
    return "first"


@task
def age_leases():
    """Make the lease of the oldest claimed job an hour older."""
    with redis.Redis.from_url(age_leases.get_backend().active_url) as server:
        oldest = min(server.zrange("emq:{default}:active", 0, -1))
        server.zincrby("emq:{default}:active", -3_600_000, oldest)


@task
def enqueue_app_job():
    from .jobs import double

    return double.enqueue(2).id
