"""Enqueues tasks for a supervised worker, and prints their results as JSON once they have finished."""

import json
import time

import django

if __name__ == "__main__":
    django.setup()
    from demo import tasks

    results = []
    for add in (tasks.add, tasks.add_async, tasks.add):
        result = add.enqueue(1, 2)
        while not result.is_finished:
            time.sleep(0.02)
            result.refresh()
        results.append({"id": result.id, "value": result.return_value, "workers": result.worker_ids})
    print(json.dumps(results))
