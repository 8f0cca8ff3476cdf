"""The previous release runs the jobs whose payloads name their lanes, and the hooks of those that die."""

from __future__ import annotations

from tests.compat.rolling.test_hooks import app, divide
from tests.compat.rolling.test_hooks import work as work
from tests.support import releases


async def test_the_previous_release_runs_a_job_with_a_lane_name_and_its_hook(work):
    lane = 'Société {"acme"}'
    dead, completed = await app.aenqueue_many([divide.using(lane=lane).prepare(number) for number in (2, 3)])

    assert await work(releases.OLD, "jobs:app") == [2]

    assert await completed.result(10) == 3
    (letter,) = await divide.queue.acall(lambda queue: queue.dead_letters.browse(lane=lane))
    assert (letter.id, letter.lane, letter.arguments) == (dead.id, lane, {"number": 2})
