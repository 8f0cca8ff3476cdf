"""A plain ``def`` task cannot silently drop one of emq's coroutines."""

from __future__ import annotations

import contextlib

import pytest

import emq
from emq.errors import Died
from emq.testing import held_job, run_until_empty

pytestmark = pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")


@emq.task
async def ship() -> None: ...


MISTAKES = [
    ("enqueue", lambda job: ship.enqueue(job.source)),
    ("enqueue", lambda job: ship.using(delay=1).enqueue(job.state)),
    ("enqueue_many", lambda job: job.source.conn.queue("other").enqueue_many([ship.job()])),
    ("enqueue", lambda job: job.source.lanes.enqueue(emq.group("USR", 7), *ship.job())),
    ("cancel", lambda job: ship.handle(job.source, job.id).cancel()),
    ("pause", lambda job: job.state.admin.pause()),
    ("checkpoint", lambda job: job.checkpoint("half")),
    ("send_until_landed", lambda job: emq.send_until_landed(job.source, [ship.job()])),
]


@emq.task
def forgetful(job: emq.HeldJob, mistake: int | None) -> str:
    if mistake is None:
        emq.from_thread(ship.enqueue(job.source))
        ship.enqueue(job.source).close()
    else:
        _kept_until_return = MISTAKES[mistake][1](job)
    return "done"


async def test_a_dropped_call_dead_letters_only_its_own_job_without_a_retry(jobs: emq.Queue) -> None:
    handles = [await forgetful.enqueue(jobs, index) for index in range(len(MISTAKES))]
    correct = await forgetful.enqueue(jobs, None)
    options = emq.WorkerOptions(lifespan=lambda: contextlib.nullcontext(jobs))

    stats = await run_until_empty(jobs, emq.tasks(forgetful, ship), options=options)

    assert (stats.dead, stats.retried, stats.completed) == (len(MISTAKES), 0, 2)
    assert await correct.result() == "done"
    for handle, (method, _) in zip(handles, MISTAKES, strict=True):
        with pytest.raises(Died, match=rf"emq\.from_thread\({method}\("):
            await handle.result()


def test_a_dropped_progress_report_is_logged_once_and_does_not_fail_the_task(caplog) -> None:
    @emq.task
    def count(job: emq.HeldJob) -> str:
        for number in range(3):
            job.progress(number)
        return "done"

    with pytest.warns(RuntimeWarning, match="never awaited"):
        assert count(held_job()) == "done"
    assert [record.event_key for record in caplog.records] == ["emq.tasks.call_dropped"]
