"""The findings of several queues are merged, and a calm page says only what was seen."""

from __future__ import annotations

import shlex
from dataclasses import replace

import pytest

from emq.connection.resp import ServerError
from emq.monitoring.facts import Jobs, Suspect
from emq.monitoring.status import Status
from tests.emq.health.scenes import MINUTE, SECOND, lost, scene, worker

FINISHED = {"send": [Jobs(400, 7, 2), Jobs(10)]}


def test_a_calm_page_says_what_it_saw():
    status = Status.of(
        [scene(worker(), worker(pid=2), recent=FINISHED), scene(worker(), worker(pid=3), queue="b")]
    )

    assert status.summary == "All is well: 3 workers finished 412 jobs in 5 minutes, and nothing is waiting."


@pytest.mark.parametrize(
    "status",
    [
        Status.of([scene()]),
        Status.of([scene(worker(), recent=FINISHED), scene(worker(), due=3, queue="b")]),
        Status.of([scene(worker(), recent=FINISHED), scene(due=3, is_leased=True, queue="b")]),
        Status.of([scene(worker(), recent=FINISHED, paused=True)]),
        replace(Status.of([scene(worker(), recent=FINISHED)]), is_complete=False),
    ],
    ids=["no worker", "nothing has finished", "no heartbeat", "a notice", "an unreadable queue"],
)
def test_missing_evidence_is_no_problem_and_no_proof_of_health(status):
    assert (status.problems, "All is well" in status.summary) == ([], False)


def test_a_problem_of_a_server_or_a_process_is_listed_once():
    facts = scene(worker(stuck="blocked"), refusal=ServerError("OOM", ""), dead=1)

    status = Status.of([facts, replace(facts, queue="b")])

    assert [each.kind for each in status.findings] == ["refusing_server", "stuck_worker", None, None]


def test_crashes_blame_the_worst_suspect_in_any_queue_of_those_processes():
    def crashed(queue, lapses, first_pid):
        workers = (lost(first_pid + n, (4 - n) * MINUTE, 30 * SECOND) for n in range(3))
        return scene(*workers, queue=queue, suspects=[Suspect(lapses, queue, f"{queue}-task", "j")])

    status = Status.of([crashed("mail", 1, 10), crashed("media", 5, 10), crashed("apart", 3, 20)])

    assert [(each.queue, each.subject) for each in status.problems] == [
        ("media", "media-task"),
        ("apart", "apart-task"),
    ]


def test_a_task_s_name_stays_one_word_in_the_advised_command():
    name = "a b'; $(rm)"

    (finding,) = Status.of([scene(worker(), unknown={name: 1})]).findings

    assert shlex.split(finding.command("game queue")) == [
        "game",
        "queue",
        "browse",
        "mail",
        "scheduled",
        "--task",
        name,
    ]
