"""A release's Django tasks keep their results, and the unfinished ones run. See recorders/django_project.py."""

from __future__ import annotations

from datetime import timedelta

import emq
from tests.compat.data import queue_dump
from tests.compat.data.recordings import data_of, for_releases, read, read_json, resume

DOWNTIME = timedelta(hours=1)  # the retry is due, and no result has expired


@for_releases(lambda release: (data_of(release) / "django").exists())
async def test_results_are_unchanged_and_unfinished_tasks_run(release, emq_server, tmp_path):
    files = data_of(release) / "django"
    (report := tmp_path / "report.json").write_bytes(read(files / "report.json"))
    queue_dump.load(files / "queue.json", emq_server, age=DOWNTIME)
    schedules = await repeat_names(emq_server)

    before, after = resume("django_project", report, REDIS_URL=emq_server)

    assert before == read_json(report)
    assert [name for name in before if after[name] != before[name]] == ["retried", "ready"]
    assert after["ready"]["return_value"] == {"greetings": ["Hello, Ada"] * 2}
    assert (after["retried"]["return_value"], after["retried"]["progress"]) == (2, {"page": 7})
    assert after["retried"]["errors"] == [["builtins.ValueError", "ValueError: out of ink"]]
    assert len(schedules) == 1
    assert await repeat_names(emq_server) == schedules  # under another name, the task would run twice


async def repeat_names(redis_url: str) -> list[str]:
    async with emq.connect(redis_url) as conn:
        return [repeat.name for repeat in await conn.queue("default").repeats.browse()]
