"""What is a problem and what is not: each incident, beside the healthy situations that resemble it."""

from __future__ import annotations

import pytest

from emq.connection.resp import ServerError
from emq.monitoring.facts import Blocker, Jobs, Schedule, Streak, Suspect
from emq.monitoring.findings import Kind
from emq.monitoring.journal import FailingStep, Run
from emq.monitoring.rules import judge
from emq.queue.views import Failure
from tests.emq.health.scenes import HOUR, MINUTE, NOW, SECOND, backlogs, lost, runs, scene, task, worker

BLOCKED = {"task:sync": Schedule(NOW + MINUTE, blocker="sync0")}
QUICK = {"sync": SECOND}
CRASH_LOOP = [lost(pid, ago=(6 - pid) * MINUTE, lifetime=30 * SECOND) for pid in (2, 3, 4)]
ONE_MACHINE = [lost(pid, ago=MINUTE + pid) for pid in range(2, 10)]
FULL, DISK_FAILED = (
    ServerError("OOM", "command not allowed"),
    ServerError("MISCONF", "cannot save. See the log"),
)


def failing(jobs, runs, lasted=5 * MINUTE, successes=3_000, outcome="failed", ago=SECOND, **facts):
    """Return a task whose latest ``runs``, of ``jobs`` new jobs, have all failed."""
    streaks = {"send": Streak(NOW - lasted, jobs, runs)}
    return scene(
        worker(), tasks=[task(successes, runs, outcome, ago)], streaks=streaks, **{"dead": 1} | facts
    )


def blocked(*minutes_ago):
    """Return an ordered lane behind a job that failed at these times."""
    failures = tuple(Failure(NOW - ago * MINUTE, 1, "") for ago in minutes_ago)
    return scene(worker(), blockers=[Blocker(125, "j", "sync", failures)])


def minutes(*jobs):
    """Return a task that had these jobs in the last minutes, oldest first."""
    return scene(
        worker(), tasks=[task(100, 50, "completed")], recent={"send": [Jobs(*each) for each in jobs[::-1]]}
    )


STALLED = 4 * MINUTE


def refused(lasted):
    return (FailingStep("claiming", NOW - lasted, "NOPERM no"),)


INCIDENTS = {
    "hung_runs": {
        "in every slot": scene(worker(*runs(16)), due=84),
        "in half of the slots, none free": scene(worker(*runs(8), *runs(8, SECOND, "send")), due=84),
        "in more slots than are listed": scene(worker(*runs(100), slots=500, busy=500), due=1),
        "behind overlap=False": scene(worker(*runs(1)), schedules=BLOCKED),
        "in the only worker while it stops": scene(worker(*runs(1), stopping=True), due=1),
        "at the limit of a lane": scene(worker(*runs(2, lane="L")), due=7, lanes={"L": (7, 2)}),
        "far longer than usual": scene(worker(*runs(16)), due=84, usual_ms={"sync": 2 * MINUTE}),
        "within their timeout, but far longer than usual": scene(
            worker(*runs(16, timeout_ms=HOUR)), due=98, usual_ms=QUICK
        ),
        "within their timeout, at the limit of a lane": scene(
            worker(*runs(2, lane="L", timeout_ms=HOUR)), due=7, lanes={"L": (7, 2)}, usual_ms=QUICK
        ),
        "before a debounced call": scene(worker(*runs(1)), keys={"sync0": "successor"}),
        "after some progress": scene(worker(*runs(16, HOUR, progress_ms=NOW - 5 * MINUTE)), due=84),
        "and the backlog grows": scene(worker(*runs(16)), **backlogs(100, 200, 300, 400, 500)),
    },
    "growing_backlog": {
        "steadily": scene(worker(), **backlogs(300, 600, 900, 1_200, 1_582)),
        "before this minute's sample": scene(worker(), **backlogs(300, 600, 900, 1_200, 1_582, newest=1)),
        "with one dip": scene(worker(), **backlogs(300, 600, 580, 900, 1_200)),
        "by a batch every five minutes": scene(
            worker(), **backlogs(*(600 + 200 * (at // 5) - 100 * (at % 5) for at in range(25)))
        ),
    },
    "blocked_lane": {"its first job keeps failing": blocked(4, 3, 2, 1)},
    "stalled_queue": {
        "with free slots": scene(worker(), **backlogs(5, 5, 5, 5, 5, per_minute=0)),
        "a delayed job is not promoted": scene(worker(), unpromoted_ms=STALLED + 1),
        "an expired lease is not reaped": scene(worker(poll_ms=HOUR), worker(pid=2), lapsed=STALLED + 1),
        "a long poll has passed twice": scene(worker(poll_ms=HOUR), lapsed=2 * HOUR + 1),
        "an error explains it": scene(worker(failing=refused(STALLED + 1)), lapsed=HOUR, unpromoted_ms=HOUR),
        "a step fails in several workers": scene(
            *(worker(pid=pid, failing=refused(pid * MINUTE)) for pid in (1, 5, 6))
        ),
        "a new worker fails like the last": scene(worker(started_ms=NOW, failing=refused(0)), lapsed=HOUR),
        "no worker has the outbox": scene(worker(), woken_ms=NOW - STALLED - 1),
        "a lost lane explains the backlog": scene(
            worker(), has_lost_lane=True, **backlogs(300, 600, 900, 1_200, 1_500)
        ),
    },
    "no_worker": {
        "jobs wait": scene(due=1, waited=31 * SECOND),
        "in an outbox": scene(woken_ms=NOW - MINUTE),
        "in an outbox, for long": scene(woken_ms=NOW - HOUR),
        "a delayed job is overdue": scene(scheduled=1, overdue=61 * SECOND),
        "a lease has expired": scene(lapsed=61 * SECOND),
        "work was overdue before a shutdown": scene(overdue=HOUR, stopped_ms=NOW - SECOND),
        "a result is undelivered": scene(has_undelivered=True),
        "a job's lease keeps expiring": scene(is_leased=True, has_silent_worker=True),
        "after a shutdown": scene(due=1, stopped_ms=NOW - 31 * SECOND),
    },
    "no_worker lost_worker": {"the only one was killed": scene(lost(1, MINUTE), due=1)},
    "no_worker overdue_schedule": {
        "a schedule is due": scene(schedules={"report": Schedule(NOW - 2 * MINUTE)})
    },
    "unknown_task": {"for minutes": scene(worker(), scheduled=50, unknown={"newer": 4 * MINUTE})},
    "failing_task": {
        "169 in a row after 3,000 successes": failing(169, 169),
        "three jobs keep retrying": failing(3, 20),
        "the one job of a rare task keeps retrying": failing(1, 9, successes=2),
        "a schedule waits for the retries": failing(1, 9, schedules={"s": Schedule(NOW, blocker="last")}),
        "its retries are an hour away": failing(50, 50, HOUR, ago=50 * MINUTE, dead=0, scheduled=50),
        "all its jobs died": scene(worker(), tasks=[task(0, 3, "dead")], dead=3),
        "a third of its jobs die": minutes((20, 10, 10), (2, 1, 1)),
        "few of its jobs complete": minutes(*[(5, 100, 0)] * 4),
    },
    "crashing_workers": {
        "their replacements crash too": scene(worker(), *CRASH_LOOP),
        "one job goes from worker to worker": scene(
            worker(), *ONE_MACHINE, suspects=[Suspect(3, "mail", "t", "j")]
        ),
    },
    "refusing_server": {
        "it is full": scene(worker(), refusal=FULL),
        "it refuses heartbeats too": scene(lost(1, MINUTE), due=5, refusal=DISK_FAILED),
    },
    "refusing_server no_worker": {"it is full for lack of a worker": scene(due=5, refusal=FULL)},
    "stuck_worker": {
        "it says so": scene(worker(stuck="blocked"), **backlogs(5, 5, 5, 5, 5, per_minute=0)),
        "so it reaps nothing": scene(worker(stuck="blocked"), lapsed=HOUR),
    },
    "stalled_outbox": {"it says so": scene(worker(outbox_problem="no such table"))},
    "overdue_schedule": {
        "beside a worker": scene(worker(), schedules={"report": Schedule(NOW - 2 * MINUTE)})
    },
    "failed_schedule": {
        "last night": scene(
            worker(), schedules={"report": Schedule(NOW + HOUR, Run(NOW - 9 * HOUR, 5, "dead", "j"))}
        )
    },
}

HEALTHY = {
    "steps are four minutes late": scene(
        worker(failing=refused(STALLED)), unpromoted_ms=STALLED, lapsed=STALLED, woken_ms=NOW - STALLED
    ),
    "a new worker is catching up": scene(worker(started_ms=NOW - 30 * SECOND), unpromoted_ms=HOUR),
    "the worker whose step failed was lost": scene(
        worker(), worker(pid=2, alive=False, failing=refused(HOUR))
    ),
    "a long run is usual for its task": scene(worker(*runs(16)), due=84, usual_ms={"sync": 3 * MINUTE}),
    "a long run is usual for its schedule": scene(
        worker(*runs(1)),
        schedules={"s": Schedule(NOW, Run(NOW - 99 * HOUR, HOUR, "completed", "j"), "sync0")},
    ),
    "a long run is within its timeout": scene(worker(*runs(16, timeout_ms=HOUR)), due=84, schedules=BLOCKED),
    "a run within its timeout is unusually long, and only its schedule waits": scene(
        worker(*runs(1, timeout_ms=HOUR)), schedules=BLOCKED, keys={"sync0": "successor"}, usual_ms=QUICK
    ),
    "a long run holds a key": scene(worker(*runs(1)), keys={"sync0": "sync0"}),
    "a long run reports progress": scene(worker(*runs(16, HOUR, progress_ms=NOW - MINUTE)), due=84),
    "long runs hold nothing up": scene(worker(*runs(16)), rated=9),
    "a long run leaves slots free": scene(worker(*runs(15)), due=1),
    "a long run is among busy slots": scene(worker(*runs(7), *runs(9, SECOND, "send")), due=84),
    "a long run leaves room in its lane": scene(worker(*runs(1, lane="L")), due=7, lanes={"L": (7, 2)}),
    "a long run is in a paused lane": scene(worker(*runs(2, lane="L")), lanes={"L": (7, 2)}),
    "a long run is in a paused queue": scene(worker(*runs(1)), schedules=BLOCKED, paused=True),
    "a stopping worker has a successor": scene(worker(*runs(16), stopping=True), worker(pid=2), due=1),
    "runs have taken three minutes": scene(worker(*runs(16, 3 * MINUTE)), due=84),
    "a large batch drains": scene(worker(), **backlogs(9_000, 8_900, 8_800, 8_700, 8_600)),
    "a large batch has just arrived": scene(worker(), **backlogs(1, 1, 1, 2, 9_000)),
    "batches arrive and drain": scene(worker(), **backlogs(*(600 - 100 * (at % 5) for at in range(25)))),
    "a backlog has begun to shrink": scene(
        worker(), **backlogs(300, 600, 900, 1_200, 1_500) | {"due": 1_100}
    ),
    "a backlog fell in the last minute": scene(
        worker(), **backlogs(300, 600, 900, 1_200, 1_100) | {"due": 1_250}
    ),
    "a backlog is steady": scene(worker(), **backlogs(5_000, 5_010, 5_020, 5_030, 5_035)),
    "a few jobs wait": scene(worker(), **backlogs(1, 2, 3, 4, 5, per_minute=1)),
    "a backlog is three minutes old": scene(worker(), **backlogs(0, 300, 600, 900, 1_200)),
    "a pause holds jobs": scene(worker(), paused=True, **backlogs(300, 600, 900, 1_200, 1_500) | {"due": 0}),
    "a rate holds jobs": scene(worker(), rated=5_000, **backlogs(0, 0, 0, 0, 0)),
    "jobs are delayed": scene(worker(), scheduled=5_000, due=3, waited=67 * SECOND),
    "a lane waits at its limit": scene(worker(), is_claimable=False, **backlogs(5, 5, 5, 5, 5, per_minute=0)),
    "the only worker is finishing a job": scene(
        worker(*runs(1, timeout_ms=HOUR), stopping=True), **backlogs(5, 5, 5, 5, 5, per_minute=0)
    ),
    "jobs run, and wait for their retries": scene(
        worker(), recent={"send": [Jobs(failed=2)]}, **backlogs(1, 1, 1, 1, 1, per_minute=0)
    ),
    "an ordered lane has waited two minutes for a retry": blocked(2, 1, 0),
    "an ordered lane waits for one late retry": blocked(9),
    "a serial worker is busy elsewhere": scene(worker(serial=True), **backlogs(5, 5, 5, 5, 5, per_minute=0)),
    "every slot has a long job": scene(
        worker(*runs(16, timeout_ms=HOUR)), **backlogs(5, 5, 5, 5, 5, per_minute=0)
    ),
    "no worker before a nightly schedule": scene(schedules={"report": Schedule(NOW + 20 * HOUR)}),
    "no worker, and the rate is used up": scene(rated=9),
    "no worker in a paused queue": scene(paused=True, scheduled=1, overdue=HOUR),
    "a worker is starting": scene(due=9, waited=20 * SECOND, woken_ms=NOW - 20 * SECOND),
    "a worker is restarting": scene(due=9, stopped_ms=NOW - 10 * SECOND),
    "a worker is restarting, and will deliver": scene(has_undelivered=True, stopped_ms=NOW - 10 * SECOND),
    "a worker has just left an interrupted job": scene(has_silent_worker=True, stopped_ms=NOW - 10 * SECOND),
    "a worker without heartbeats holds a job": scene(due=9, is_leased=True),
    "a worker without heartbeats is between jobs": scene(due=9, has_moved=True),
    "a worker polls slowly": scene(
        worker(poll_ms=5 * MINUTE), schedules={"report": Schedule(NOW - 2 * MINUTE)}
    ),
    "a task is unknown during a deploy": scene(worker(), scheduled=50, unknown={"newer": 2 * MINUTE}),
    "three of 20 jobs retry once": failing(3, 3, successes=17),
    "three of 20 jobs retried and succeeded": minutes((20, 3, 0)),
    "every job succeeds at its second attempt": minutes(*[(100, 100, 0)] * 5),
    "the last of 501 jobs died": failing(1, 20, successes=500, outcome="dead"),
    "a few jobs of a batch keep retrying": failing(0, 60),
    "a few of many jobs died": minutes((1_000, 9, 9), (0, 0, 0)),
    "the first job of a task is being retried": scene(worker(), tasks=[task(0, 3)], scheduled=1),
    "the only job of a task died": scene(worker(), tasks=[task(0, 1, "dead")], dead=1),
    "a partner has been down for a minute": failing(169, 400, lasted=MINUTE),
    "a partner was down for two minutes": minutes((9, 0, 0), (1, 50, 0), (0, 100, 0), (1, 50, 0)),
    "a worker that reports no streaks has run the task since": failing(169, 169, outcome="completed"),
    "its retries now succeed": minutes(*[(5, 100, 0)] * 4, (380, 0, 0)),
    "its jobs no longer die": minutes((20, 90, 90), (20, 0, 0), (20, 0, 0)),
    "its failed jobs were deleted": failing(169, 169, ago=2 * MINUTE, dead=0),
    "it last failed over an hour ago": failing(169, 169, 2 * HOUR, ago=61 * MINUTE),
    "one worker was lost, and others serve": scene(worker(), lost(2, MINUTE), due=9),
    "the only worker was lost, and nothing is due": scene(lost(2, MINUTE)),
    "one machine was lost": scene(worker(), *ONE_MACHINE, suspects=[Suspect(1, "mail", "t", "j")]),
    "the crashes have ended": scene(worker(), *(lost(n, (9 - n) * MINUTE, 30 * SECOND) for n in (1, 2, 3))),
}


@pytest.mark.parametrize(
    ("kinds", "facts"),
    [
        pytest.param(kinds, facts, id=f"{kinds}: {name}")
        for kinds in INCIDENTS
        for name, facts in INCIDENTS[kinds].items()
    ],
)
def test_an_incident_is_a_problem(kinds, facts):
    assert [finding.kind for finding in judge(facts) if finding.urgent] == kinds.split()


@pytest.mark.parametrize("situation", HEALTHY)
def test_a_healthy_situation_is_at_most_a_notice(situation):
    assert [finding for finding in judge(HEALTHY[situation]) if finding.urgent] == []


@pytest.mark.parametrize(("lasted", "count"), [(5 * SECOND, 0), (6 * SECOND, 1)])
def test_a_step_that_has_failed_for_more_than_a_moment_is_a_notice(lasted, count):
    assert [each.kind for each in judge(scene(worker(failing=refused(lasted))))] == [None] * count


def test_every_kind_has_an_incident():
    assert {kind for kinds in INCIDENTS for kind in kinds.split()} == set(Kind)


@pytest.mark.parametrize(
    ("situation", "command"),
    [
        ("long runs hold nothing up", "emq browse mail active --task sync"),
        ("a rate holds jobs", "emq lanes mail"),
        ("a pause holds jobs", "emq resume mail"),
        ("a task is unknown during a deploy", "emq browse mail scheduled --task newer"),
        ("the last of 501 jobs died", "emq dead mail"),
        ("one worker was lost, and others serve", "emq workers mail"),
    ],
)
def test_a_notice_names_the_next_command(situation, command):
    assert judge(HEALTHY[situation])[0].command() == command


def test_a_long_run_s_notice_mentions_its_key_and_claims_nothing_else():
    (plain,), (keyed,) = (judge(scene(worker(*runs(1)), keys=keys)) for keys in ({}, {"sync0": "sync0"}))

    assert "key" in keyed.message.removeprefix(plain.message)


def test_crashes_advise_a_look_at_the_suspect():
    (problem,) = judge(INCIDENTS["crashing_workers"]["one job goes from worker to worker"])

    assert problem.command() == "emq job mail j"


def test_crashes_name_the_task_of_the_job_that_was_interrupted_most():
    suspects = [
        Suspect(2, "mail", "send", "a"),
        Suspect(5, "mail", "resize", "b"),
        Suspect(2, "mail", "send", "c"),
    ]
    crashed = [lost(pid, (6 - pid) * MINUTE, 30 * SECOND, runs(1, SECOND, "send")) for pid in (2, 3, 4)]

    assert [finding.subject for finding in judge(scene(*crashed, suspects=suspects))] == ["resize"]
    assert [finding.subject for finding in judge(scene(*crashed))] == ["send"]


def test_a_failed_schedule_of_a_failing_task_is_reported_once():
    schedules = {"s": Schedule(NOW, Run(NOW, 5, "dead", "last"))}

    found = judge(failing(9, 9, outcome="dead", schedules=schedules))

    assert [(each.kind, each.command()) for each in found if each.urgent] == [
        ("failing_task", "emq dead mail --task send")
    ]
