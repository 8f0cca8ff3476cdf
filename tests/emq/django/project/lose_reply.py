"""Enqueues a task whose reply is lost after it has run, and prints what became of it as JSON."""

import json
import time

import django

import emq


async def lose_reply(queue, *args):
    emq.Queue.enqueue = enqueue
    await enqueue(queue, *args)
    wait_until_idle()
    raise emq.Uncertain("the connection failed")


def wait_until_idle():
    with emq.sync.Producer(tasks.add.get_backend().url) as producer:
        while (counts := producer.queue("default").counts()).waiting + counts.active:
            time.sleep(0.02)
    time.sleep(0.1)  # longer than RESULT_TTL
    return counts.completed


if __name__ == "__main__":
    django.setup()
    from demo import tasks
    from demo.framework import exceptions

    enqueue, emq.Queue.enqueue = emq.Queue.enqueue, lose_reply
    result = tasks.add.enqueue(1, 2)
    runs = wait_until_idle()
    try:
        result.refresh()
    except exceptions.TaskResultDoesNotExist:
        result = None
    print(json.dumps({"runs": runs, "has_result": result is not None}))
