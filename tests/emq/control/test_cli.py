"""The `emq` command: text and JSON output of every subcommand, and one-line errors."""

from __future__ import annotations

import asyncio
import io
import itertools
import re
import subprocess
import sys
from datetime import UTC, datetime
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest
import typer

import emq
from emq.cli.main import app
from emq.cli.shell import show_progress
from emq.ids import encode
from emq.keys import Keyspace
from tests.emq.control.command import CapturedStderr, Run, lines, run_here
from tests.emq.core.makers import Maker, ids
from tests.emq.lanes.consistency import A, B, fill, keys_of


@pytest.fixture
async def real_conn(valkey_url: str) -> Any:
    async with await emq.connect(valkey_url) as conn:
        yield conn


@pytest.fixture
def made(real_conn: emq.Connector, queue: str) -> Maker:
    return Maker(real_conn, queue)


async def test_stats_reports_counts_ages_and_a_pause(emq_: Run, made: Maker, queue: str) -> None:
    lanes, admin = emq.Lanes(made.conn, queue), made.conn.queue(queue).admin
    await made.dead()
    await made.waiting()
    await fill(lanes, A, 3)
    await admin.pause()

    (found,) = lines(await emq_("stats", "--json"))
    shown = (await emq_("stats")).stdout

    assert found["queue"] == queue
    assert (found["pending"], found["in_lanes"], found["dead"], found["failed"]) == (1, 3, 1, 1)
    assert found["paused"] is True
    assert 0 <= found["oldest_ms"]["dead"] < 600_000
    assert f"{queue} (paused)" in shown
    assert "in_lanes" in shown


@pytest.mark.slow
async def test_stats_notes_problems_that_need_attention(emq_: Run, made: Maker, queue: str) -> None:
    # No worker is running, so jobs become overdue and leases expire.
    assert lines(await emq_("stats", "--json"))[0]["notes"] == []
    await made.dead()
    await made.lapsed()
    hour_ago = await made.server_ms() - 3_600_000
    await made.jobs.enqueue_at(emq.mint("JOB"), b"", hour_ago)
    late, lapsed, dead = lines(await emq_("stats", "--json"))[0]["notes"]
    assert "due 60 min ago" in late
    assert "lease expired" in lapsed
    assert f"`emq dead {queue}`" in dead
    await made.conn.command("DEL", made.keys.active)
    await made.jobs.enqueue(encode("JOB", (hour_ago - 1_704_067_200_000) << 22), b"")

    shown = (await emq_("stats")).stdout
    assert "none is active" in shown
    await emq_("rate", "90", "--per", "1m")
    shown = (await emq_("stats")).stdout
    assert "90 jobs in 60 s" in shown
    assert "none is active" not in shown
    await emq_("pause")
    assert f"emq resume {queue}" in (await emq_("stats")).stdout


async def test_drain_shows_progress_on_a_terminal_unless_json_is_requested(
    emq_: Run, made: Maker, monkeypatch: pytest.MonkeyPatch
) -> None:
    # A terminal, and a clock that advances on every reading.
    monkeypatch.setattr("emq.cli.shell.time", Mock(monotonic=Mock(side_effect=itertools.count())))
    monkeypatch.setattr(CapturedStderr, "isatty", lambda _: True)
    for verb in (("drain", "--yes"), ("drain", "--yes", "--json")):
        await made.jobs.enqueue_many([(id, b"") for id in ids(450)])

        progress = (await emq_(*verb)).stderr

        assert ("\r200 jobs deleted\r400 jobs deleted\r450 jobs deleted\r" in progress) is (
            "--json" not in verb
        )


def test_error_during_a_long_operation_includes_the_progress_so_far() -> None:
    def end_after(jobs: int) -> None:
        with show_progress("jobs removed") as seen:
            seen(jobs)
            raise emq.NotSent("gone away")

    with pytest.raises(emq.EmqError, match=r"^gone away; 1,200 jobs removed\b"):
        end_after(1_200)
    with pytest.raises(emq.NotSent, match=r"^gone away$"):
        end_after(0)


async def test_peek_shows_the_next_jobs_without_claiming_them(emq_: Run, made: Maker, queue: str) -> None:
    first, second = await made.waiting(b"one"), await made.waiting("zwei 🍎".encode())
    (lane,) = await fill(emq.Lanes(made.conn, queue), A, 1)

    assert [job["id"] for job in lines(await emq_("peek", "--json"))] == [lane, first, second]
    assert [job["payload"] for job in lines(await emq_("peek", "--json", "-n", "2"))][1] == "one"
    assert [job["id"] for job in lines(await emq_("peek", "--json", "--lane", A))] == [lane]
    assert "zwei 🍎" in (await emq_("peek")).stdout
    assert await made.members(made.keys.pending) == [first, second]


async def test_peek_lists_lanes_round_robin_and_omits_paused_ones(emq_: Run, made: Maker, queue: str) -> None:
    lanes = emq.Lanes(made.conn, queue)
    a, b = await fill(lanes, A, 3), await fill(lanes, B, 1)
    await fill(lanes, emq.group("PLR", 77), 1)
    await lanes.pause(emq.group("PLR", 77))
    flat = await made.waiting()

    assert [job["id"] for job in lines(await emq_("peek", "--json"))] == [a[0], flat, b[0], a[1], a[2]]
    assert [job["id"] for job in lines(await emq_("peek", "--json", "-n", "3"))] == [a[0], flat, b[0]]
    assert "PLR:1" in (await emq_("peek")).stdout


async def test_job_shows_the_row_and_log_or_reports_a_missing_job(emq_: Run, made: Maker, queue: str) -> None:
    claim = await made.active()
    await made.conn.queue(queue).admin.add_log(claim.id, "half way")

    (found,) = lines(await emq_("job", claim.id, "--json"))
    assert (found["state"], found["attempts"], found["payload"], found["log"]) == (
        "active",
        "1",
        "x",
        ["half way"],
    )
    assert "half way" in (await emq_("job", claim.id)).stdout

    missing = await emq_("job", ids(1)[0], code=1)
    assert missing.stdout == ""
    assert "no job" in missing.stderr


async def test_job_shows_how_long_a_completed_id_stays_reserved(emq_: Run, made: Maker) -> None:
    claim = await made.active()
    await made.jobs.complete(claim.id, claim.token)

    (found,) = lines(await emq_("job", claim.id, "--json"))

    assert (found["state"], found["log"]) == ("completed", [])
    assert 0 < found["remembered_ms"] <= 300_000
    shown = (await emq_("job", claim.id)).stdout
    assert "completed" in shown
    assert "log are deleted" in shown


async def test_job_command_shows_failure_times_and_dead_command_shows_the_payload(
    emq_: Run, made: Maker
) -> None:
    id = (await made.dead()).id
    await made.conn.queue(made.jobs.name).admin.update_data(id, "to nobody")
    shown = (await emq_("job", id)).stdout
    year = f"{datetime.now(UTC):%Y-}"
    # Two lines show a time: one for the job's death, and one for its only failure.
    assert len([line for line in shown.splitlines() if year in line]) == 2
    assert "claim 1:" in shown
    assert "to nobody" in (await emq_("dead")).stdout


async def test_lane_option_accepts_a_text_group_key(emq_: Run, made: Maker, queue: str) -> None:
    lanes, group = emq.Lanes(made.conn, queue), emq.group("CUS", "a@b.example")
    await fill(lanes, group, 2)
    assert group in (await emq_("lanes")).stdout
    await emq_("drain", "--lane", "CUS:a@b.example", "--yes")
    assert await lanes.depths() == {}


@pytest.mark.slow
async def test_queues_command_lists_queues_and_browse_paginates_their_jobs(
    emq_: Run, made: Maker, queue: str
) -> None:
    old, new = await made.waiting(b"one"), await made.waiting(b"two")
    dead = f"{queue}.dead"
    doomed = await Maker(made.conn, dead).dead()
    await made.conn.command("SET", Keyspace(f"broken.{queue}").pending, "no zset")

    listed = await asyncio.to_thread(run_here, ("queues", "--json"), "", 0)
    shown = (await asyncio.to_thread(run_here, ("queues",), "", 0)).stdout

    found = {one["queue"]: one for one in lines(listed) if one["queue"].startswith(queue)}
    assert {name: (one["waiting"], one["dead"], one["paused"]) for name, one in found.items()} == {
        queue: (2, 0, False),
        dead: (0, 1, False),
    }
    assert queue in shown
    assert f"broken.{queue}: WRONGTYPE" in shown
    assert [job["id"] for job in lines(await emq_("browse", "--json"))] == [new, old]
    page = await emq_("browse", "-n", "1")
    assert "two" in page.stdout
    assert f"--before {new}" in page.stderr
    assert [job["payload"] for job in lines(await emq_("browse", "--before", new, "--json"))] == ["one"]
    assert lines(await emq_("browse", "dead", "--json")) == []
    assert doomed.id in (await asyncio.to_thread(run_here, ("browse", dead, "dead"), "", 0)).stdout


HOSTILE = "\x1b]0;owned\x07\x1b[2J\x9b31m\r\u202eelif\x7f"


async def test_control_characters_in_job_data_are_escaped_in_terminal_output(
    emq_: Run, made: Maker, queue: str
) -> None:
    doomed = await made.active()
    await emq.Queue(made.conn, queue).retry(
        doomed.id, doomed.token, delay_ms=0, max_attempts=1, error=HOSTILE
    )
    job = await made.waiting(HOSTILE.encode())

    for words in (["peek"], ["job", job], ["job", doomed.id], ["dead"]):
        shown, as_json = await emq_(*words), await emq_(*words, "--json")

        for output in (shown.stdout, as_json.stdout):
            assert "owned" in output
            assert not set(output) & (set(HOSTILE) - set("]0;owned[2J31melif"))
        values = [value for line in lines(as_json) for value in line.values()]
        assert any(HOSTILE in str(value) for value in values), "a program reads what was written"


async def test_server_address_is_printed_to_stderr(emq_: Run, jobs: emq.Queue, valkey_url: str) -> None:
    await jobs.enqueue(emq.mint("JOB"), "")
    done = await emq_("pause")
    assert done.stderr == f"emq: on {valkey_url.partition('?')[0]}\n"


async def test_cancel_reports_an_outcome_per_job(emq_: Run, made: Maker, queue: str) -> None:
    dead, waiting = (await made.dead()).id, await made.waiting()

    out = await emq_("cancel", waiting, dead, "--yes", "--json", code=1)

    outcomes = [(line["id"], line["outcome"]) for line in lines(out)]
    assert outcomes == [(waiting, "cancelled"), (dead, "dead")]


async def test_dead_letters_are_listed_requeued_and_removed(emq_: Run, made: Maker, queue: str) -> None:
    letters = made.conn.queue(queue).dead_letters
    one, two, three = [(await made.dead()).id for _ in range(3)]
    waiting = await made.waiting()

    assert [letter["id"] for letter in lines(await emq_("dead", "--json"))] == [one, two, three]
    assert [letter["id"] for letter in lines(await emq_("dead", "--json", "--after", one, "-n", "1"))] == [
        two
    ]
    assert two in (await emq_("dead")).stdout

    done = await emq_("requeue", one, waiting, code=1)
    assert done.stdout == f"{one} requeued\n"
    assert done.stderr.endswith(f"\nemq: {waiting} not dead\n")

    await emq_("remove", two, "--yes")
    assert "Requeued 1 " in (await emq_("requeue", "--all")).stdout
    assert await letters.count() == 0
    assert await made.members(made.keys.pending) == sorted([one, three, waiting])
    assert (await emq_("requeue", code=2)).stdout == ""


async def test_job_commands_accept_a_longer_id_that_contains_the_job_id(emq_: Run, made: Maker) -> None:
    id, other = (await made.dead()).id, (await made.dead()).id
    result_id = f"bulk-mail-{id}-JOBaaaaaaaaaaaa"

    assert lines(await emq_("job", result_id, "--json"))[0]["id"] == id
    assert (await emq_("requeue", result_id)).stdout == f"{id} requeued\n"
    assert (await emq_("cancel", result_id, "--yes")).stdout == f"{id} cancelled\n"
    assert "not a valid id" in (await emq_("remove", f"{id}-{other}", "--yes", code=1)).stderr
    assert (await emq_("remove", f"mail-{other}-x", "--yes")).stdout == f"{other} removed\n"


async def test_remove_reports_a_missing_job_and_removes_the_others(emq_: Run, made: Maker) -> None:
    there, gone = await made.waiting(), ids(1)[0]

    done = await emq_("remove", gone, there, "--yes", code=1)

    assert done.stdout == f"{there} removed\n"
    assert f"\nemq: {gone} has no row" in done.stderr


async def test_purge_deletes_dead_letters_by_age(emq_: Run, made: Maker, queue: str) -> None:
    old, new = (await made.dead()).id, (await made.dead()).id
    await made.conn.command("HSET", made.keys.job(old), "dead_at", 1_000)

    assert "Deleted 1 " in (await emq_("purge", "--older", "7d", "--yes")).stdout
    assert await made.members(made.keys.dead) == [new]
    assert "not 'soon'" in (await emq_("purge", "--older", "soon", "--yes", code=2)).stderr


async def test_a_queue_and_a_lane_are_paused_and_resumed(emq_: Run, made: Maker, queue: str) -> None:
    admin, lanes = made.conn.queue(queue).admin, emq.Lanes(made.conn, queue)
    await fill(lanes, A, 1)

    await emq_("pause")
    assert await admin.paused()
    await emq_("resume")
    assert not await admin.paused()
    await emq_("pause", "--lane", A)
    assert await lanes.claim() is None
    await emq_("resume", "--lane", A)
    assert await lanes.claim() is not None


async def test_lanes_lists_the_deepest_first_with_their_settings(emq_: Run, made: Maker, queue: str) -> None:
    lanes = emq.Lanes(made.conn, queue)
    await fill(lanes, A, 2)
    await fill(lanes, B, 5)
    await lanes.pause(B)
    await emq_("limit", A, "1", "--ordered")
    await emq_("rate", "90", "--per", "1m", "--lane", A)
    await lanes.claim()

    found = lines(await emq_("lanes", "--json"))

    assert found == [
        {
            "group": B,
            "depth": 5,
            "in_flight": 0,
            "limit": None,
            "rate": None,
            "weight": 1,
            "paused": True,
            "ordered": False,
        },
        {
            "group": A,
            "depth": 1,
            "in_flight": 1,
            "limit": 1,
            "rate": {"jobs": 90, "per_ms": 60_000},
            "weight": 1,
            "paused": False,
            "ordered": True,
        },
    ]
    shown = (await emq_("lanes")).stdout.splitlines()
    assert [{"PLR:2", "yes"} <= set(row.split()) for row in shown if "PLR:2" in row] == [True]
    assert [{"PLR:1", "ordered", "no"} <= set(row.split()) for row in shown if "PLR:1" in row] == [True]
    assert "PLR:1: none" in (await emq_("limit", "PLR:1", "0")).stdout
    assert await lanes.claim() is not None


async def test_repeats_are_listed_with_their_schedule_and_next_time(
    emq_: Run, made: Maker, queue: str
) -> None:
    group = emq.group("CUS", 7)
    await made.jobs.repeats.every("sweep", every_ms=1_500, payload="broom", group=group)
    await made.conn.command("ZADD", made.keys.repeat, 2_000, "sweep")

    assert lines(await emq_("repeats", "--json")) == [
        {
            "name": "sweep",
            "payload": "broom",
            "next_ms": 2_000,
            "every_ms": 1_500,
            "cron": "",
            "group": group,
            "overlap": True,
        }
    ]
    cells = re.split(r"\s{2,}|\n", (await emq_("repeats")).stdout)
    assert {"sweep", "lane CUS:7", "every 1.5 s", "1970-01-01 00:00:02", "broom", "unknown"} <= set(cells)


async def test_requeue_and_remove_print_one_json_object_per_job(emq_: Run, made: Maker) -> None:
    one, two = (await made.dead()).id, (await made.dead()).id
    waiting, gone = await made.waiting(), ids(1)[0]

    # Failures are listed too, and set the exit code.
    requeued = await emq_("requeue", one, waiting, gone, "--json", code=1)
    assert lines(requeued) == [
        {"id": one, "outcome": "requeued"},
        {"id": waiting, "outcome": "not dead"},
        {"id": gone, "outcome": "gone"},
    ]
    assert requeued.stderr.startswith("emq: ")
    assert lines(await emq_("requeue", "--all", "--json")) == [{"id": two, "outcome": "requeued"}]
    assert lines(await emq_("remove", one, gone, "--json", code=1)) == [
        {"id": one, "outcome": "removed"},
        {"id": gone, "outcome": "gone"},
    ]


@pytest.mark.slow
async def test_queue_and_lane_commands_print_one_json_object(emq_: Run, made: Maker, queue: str) -> None:
    dead = (await made.dead()).id
    await made.conn.command("HSET", made.keys.job(dead), "dead_at", 1_000)
    await made.waiting()
    await fill(emq.Lanes(made.conn, queue), A, 3)
    the_queue, the_lane = {"queue": queue, "lane": None}, {"queue": queue, "lane": A}
    cases = [
        (("pause",), {**the_queue, "outcome": "paused"}),
        (("resume",), {**the_queue, "outcome": "served"}),
        (("pause", "--lane", A), {**the_lane, "outcome": "paused"}),
        (("resume", "--lane", A), {**the_lane, "outcome": "served"}),
        (("limit", A, "2"), {**the_lane, "outcome": "limited", "limit": 2}),
        (("limit", A, "0"), {**the_lane, "outcome": "unlimited", "limit": None}),
        (
            ("rate", "5", "--per", "2s"),
            {**the_queue, "outcome": "rated", "rate": {"jobs": 5, "per_ms": 2_000}},
        ),
        (("rate", "0", "--lane", A), {**the_lane, "outcome": "unrated", "rate": None}),
        (("purge", "--older", "7d"), {**the_queue, "outcome": "removed", "jobs": 1}),
        (("drain", "--lane", A), {**the_lane, "outcome": "removed", "jobs": 3}),
        (("drain",), {**the_queue, "outcome": "removed", "jobs": 1}),
        (("pause",), {**the_queue, "outcome": "paused"}),
        (("obliterate", "--yes"), {**the_queue, "outcome": "gone"}),
    ]

    for words, object in cases:
        assert lines(await emq_(*words, "--json")) == [object]


async def test_every_command_has_a_json_option() -> None:
    for verb in typer.main.get_command(app).commands.values():  # type: ignore[attr-defined]
        for one in getattr(verb, "commands", {verb.name: verb}).values():
            assert any("--json" in option.opts for option in one.params), one.name


class Terminal(io.StringIO):
    """A stdin that reports itself as a terminal."""

    def isatty(self) -> bool:
        return True


async def test_destructive_commands_ask_for_confirmation_on_a_terminal(
    emq_: Run, made: Maker, queue: str
) -> None:
    id = await made.waiting()
    for verb in (("drain",), ("remove", id), ("purge", "--older", "1s"), ("obliterate",)):
        await emq_(*verb, input=Terminal("n\n"), code=1)
    assert await made.members(made.keys.pending) == [id]

    # The command proceeds on "y", without a terminal, or with --yes.
    assert "Deleted 1 job" in (await emq_("drain", input=Terminal("y\n"))).stdout
    await made.waiting()
    await fill(emq.Lanes(made.conn, queue), A, 2)
    assert "Deleted 1 job" in (await emq_("drain", "--no-lanes")).stdout
    assert "Deleted 2 jobs" in (await emq_("drain", "--yes")).stdout


async def test_obliterate_requires_confirmation_and_a_paused_queue(
    emq_: Run, made: Maker, queue: str
) -> None:
    await made.waiting()
    await emq_("obliterate", code=1)
    await emq_("obliterate", input="n\n", code=1)
    assert "not paused" in (await emq_("obliterate", "--yes", code=1)).stderr
    await emq_("pause")

    await emq_("obliterate", "--yes")

    assert await keys_of(made.conn, queue) == []


async def test_watch_shows_depth_age_rates_and_lanes(emq_: Run, made: Maker, queue: str) -> None:
    await made.waiting()
    await fill(emq.Lanes(made.conn, queue), A, 2)

    seen = lines(await emq_("watch", "--json", "--looks", "2", "--every", "0.05"))
    shown = (await emq_("watch", "--looks", "1")).stdout

    assert len(seen) == 2
    assert (seen[1]["pending"], seen[1]["lanes"], seen[1]["completed_per_s"]) == (1, {A: 2}, 0.0)
    for word in (queue, "oldest", "completed/s", "overdue", "PLR:1"):
        assert word in shown


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (("stats", "--url", "redis://127.0.0.1:1"), "cannot connect"),
        (("stats", "--url", "http://x"), "redis://"),
        (("job", "nobody"), "'nobody' is not a valid id"),
    ],
)
async def test_runtime_error_is_one_line_without_a_traceback(
    emq_: Run, arguments: tuple[str, ...], words: str
) -> None:
    done = await emq_(*arguments, code=1)

    assert done.stdout == ""
    assert done.stderr.startswith("emq: ")
    assert words in done.stderr
    assert done.stderr.count("\n") == 1


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (("stats",), "argument 'queue'; see emq stats --help"),
        (("limit", "q", "CUS:7", "2", "--ordered"), "--ordered requires a limit of 1"),
        (("nope",), "No such command 'nope'; see emq --help"),
        (
            ("pause", "q", "--lane", "acme "),
            "no spaces at its ends, not 'acme '",
        ),
        (("limit", "q", "CUS:", "1"), "must have a key after CUS:"),
        (("peek", "q", "-n", "0"), "'--number' / '-n'"),
        (("requeue", "q"), "or --all; see emq requeue --help"),
        (("native", "nope"), "No such command 'nope'; see emq native --help"),
    ],
)
def test_usage_error_is_printed_on_one_line(
    arguments: tuple[str, ...], words: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    # A command that wrongly accepts its arguments must not reach the default server.
    monkeypatch.setenv("REDIS_URL", f"unix://{tmp_path}/absent")
    done = run_here(arguments, "", 2)

    assert done.stdout == ""
    assert done.stderr.startswith("emq: ")
    assert done.stderr.endswith(" --help\n")
    assert words.lower() in done.stderr.lower()  # older versions of Typer write 'QUEUE'
    assert done.stderr.count("\n") == 1


def test_declined_confirmation_says_that_nothing_was_changed() -> None:
    done = run_here(("obliterate", "q"), "n\n", 1)

    assert done.stderr.endswith("nothing was changed\n")


def test_version_prints_the_package_and_protocol_versions() -> None:
    assert run_here(("--version",), "", 0).stdout == f"emq {emq.__version__}, wire protocol echomq:3.0.0\n"


def test_invalid_queue_name_is_refused(valkey_url: str) -> None:
    done = run_here(("stats", "no such queue", "--url", valkey_url), "", 1)

    assert done.stdout == ""
    assert "not a valid queue name" in done.stderr


@pytest.mark.slow
def test_help_lists_the_commands_and_shell_completion() -> None:
    help = subprocess.run(
        [sys.executable, "-c", "from emq.cli.main import main; main()", "--help"],
        capture_output=True, text=True, timeout=200, check=True,
    ).stdout  # fmt: skip

    for verb in (
        "stats", "peek", "job", "dead", "requeue", "remove", "purge", "pause", "resume", "limit", "drain",
        "obliterate", "lanes", "watch", "--install-completion",
    ):  # fmt: skip
        assert verb in help


@pytest.mark.slow
@pytest.mark.parametrize("command", [(), ("stats",), ("native", "load")])
def test_h_is_short_for_help(command: tuple[str, ...]) -> None:
    assert run_here((*command, "-h"), "", 0).stdout == run_here((*command, "--help"), "", 0).stdout != ""
