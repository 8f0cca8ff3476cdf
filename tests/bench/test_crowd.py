"""The crowd benchmark plays whole visits, finds the highest rate that holds, and notices a lost guess."""

from __future__ import annotations

import asyncio
import re
import sys
from collections import Counter
from functools import partial

import pytest

from bench import checks, records
from bench.crowd import __main__ as command
from bench.crowd import app, chat, measuring, page, search
from bench.crowd.rush import Rush, Until, normal_after_s
from bench.crowd.subjects import CURRENT, FAR, Subject
from bench.crowd.visitors import Visit
from bench.databases import SQLITE
from bench.page import crowd as crowd_page
from bench.records import ROOT, Raw
from codemojex.local.miniapp_client import Response
from codemojex.local.telegram import Person
from codemojex.net.open_files import FileShares

OLD = "abcd1234"


def fake_run(part: str, run: Rush, subject: Subject, capacity: int = 40) -> Raw:
    """Return the run of a bot that holds this many arrivals a second, or a quarter of that if it is old and far."""
    capacity //= 4 if subject == Subject(OLD, FAR) else 1
    result = {"sent": 9, "answered": 9, "lost": 0, "violations": [], "result_ms": {"p50": 500, "p95": 900}}
    if not isinstance(run, Rush):
        return result | {
            "players": 9,
            "guesses_per_s": capacity,
            "taps_per_guess": 6,
            "ran_out_of_players": False,
        }
    boards = min(run.rate, capacity) * run.seconds
    return result | {
        "rate": run.rate,
        "seconds": run.seconds,
        "arrived": run.rate * run.seconds,
        "boards": boards,
        "prompt_boards": boards,
        "first_late_s": boards / run.rate,
        "board_ms": {"max": 900},
        "normal_after_s": None if subject.version == OLD else 2,
    }


@pytest.fixture
def run_command(tmp_path, monkeypatch):
    """Return a function that runs the command with `fake_run`, and returns the parts that it measured."""
    monkeypatch.setattr(command, "RUN_FOLDER", tmp_path / "runs")
    monkeypatch.setattr(command, "git", lambda *_: OLD)
    monkeypatch.setattr(records, "commit", lambda: "current1")

    def run(*words: str) -> set[str]:
        parts = set()
        monkeypatch.setattr(measuring, "measure_once", lambda *args: parts.add(args[0]) or fake_run(*args))
        monkeypatch.setattr(sys, "argv", ["crowd", *words])
        assert command.main() == 0
        return parts

    return run


@pytest.mark.parametrize("first_rate", [15, 45, 150])
def test_the_search_brackets_the_limit(first_rate):
    runs = []
    while rate := search.next_rate(runs, first_rate, max_runs=6, extra_runs=0):
        runs.append(fake_run("chat", Rush(False, rate, 20), Subject(CURRENT, SQLITE)))

    held, failed = (run["rate"] for run in search.bounds(runs))
    assert held <= 40 < failed <= search.PRECISION * held


@pytest.mark.parametrize(
    ("capacity", "is_shortened"),
    [(40, False), (300, True), (10_000, True)],
    ids=["slow", "fast", "unbounded"],
)
def test_no_rush_in_the_app_has_more_people_than_the_bot_has_connections(monkeypatch, capacity, is_shortened):
    monkeypatch.setattr(measuring, "measure_once", partial(fake_run, capacity=capacity))

    results = measuring.measure(measuring.Plan(), {}, ("app", "overload"), [CURRENT], [SQLITE])

    searched, [overload] = (results[part][CURRENT][SQLITE] for part in ("app", "overload"))
    assert max(run["arrived"] for run in (*searched, overload)) < FileShares().miniapp
    assert len({run["rate"] for run in searched}) == len(searched)
    assert overload["rate"] == measuring.OVERLOAD_FACTOR * search.bounds(searched)[0]["rate"]
    assert (overload["seconds"] < measuring.Plan().rush_s) is is_shortened
    assert f"| SQLite | {overload['seconds']:g} | {overload['arrived']:,.0f} |" in crowd_page.section(results)


def test_the_report_has_every_saved_part_and_compares_the_bots(run_command, capsys):
    def report():
        return capsys.readouterr().out

    assert run_command(OLD, "--only", "app", "typed") == {"app", "typed"}
    assert "by tapping\n" not in report()

    assert run_command(OLD, "--resume") == set(measuring.DEFAULT_PARTS) - {"app", "typed"}
    text = report()
    assert f"| {CURRENT} | SQLite | 560 | 40.0 |  | 500 |" in text
    assert f"With {FAR}, the rate is 4.00× that of {OLD} (4.00 to 4.00)." in text
    assert "With SQLite, the rate is 1.00× that of aiogram (1.00 to 1.00, a tie)." in text

    assert run_command(OLD, "--only", "quiet") == {"quiet"}
    assert report() == text

    run_command(OLD, "--only", "capacity", "--version", "aiogram", "--rounds", "1")
    assert "that of aiogram" not in report(), "its one run has no partner"


def test_runs_of_another_commit_are_not_reused(run_command, monkeypatch):
    run_command(OLD)
    monkeypatch.setattr(records, "commit", lambda: "current2")

    assert run_command(OLD, "--resume") == set(measuring.DEFAULT_PARTS)


def test_a_lost_guess_fails_make_bench_and_is_on_the_page(monkeypatch):
    monkeypatch.setattr(measuring, "measure_once", fake_run)
    results = measuring.measure(measuring.Plan(), {})
    assert checks.section_failures("crowd", results) == []

    results["chat"][CURRENT][FAR][0]["lost"] = 2

    assert len(checks.section_failures("crowd", results)) == 1
    assert "2 guesses were lost" in crowd_page.section(results)


def test_the_apps_rush_is_followed_to_its_end_at_half_the_rate_and_nobody_may_give_up(monkeypatch):
    monkeypatch.setattr(measuring, "measure_once", fake_run)
    plan, subject = measuring.Plan(), Subject(CURRENT, SQLITE)
    results = measuring.measure(plan, {}, ["app"], [CURRENT], [SQLITE])
    held, _ = search.bounds(results["app"][CURRENT][SQLITE])

    rush = measuring.next_run(plan, results, "followed", subject)
    assert rush == Rush(True, held["rate"] / 2, plan.rush_s, Until.EMPTY)

    measuring.runs_of(results, "followed", subject).append(
        fake_run("followed", rush, subject) | {"gave_up": 3}
    )
    [failure] = checks.section_failures("crowd", results)
    assert "3 people gave up" in failure


def test_service_is_normal_from_the_first_of_three_prompt_boards_without_a_refusal():
    prompt, slow, refused = Visit(0, board_s=0.1), Visit(0, board_s=3), Visit(0, board_s=1, refused=True)

    assert normal_after_s([prompt, slow, prompt, prompt, refused, prompt, prompt, prompt]) == 5
    assert normal_after_s([Visit(0), prompt, prompt]) is None


@pytest.mark.parametrize(
    "name",
    "TIMEOUT FIRST_DELAY MAX_DELAY MAX_WAIT STALL_TIMEOUT STABLE_AFTER PROBE_AFTER POLL_GAP".split(),  # noqa: SIM905
)
def test_the_simulated_page_has_the_real_pages_timing(name):
    source = "".join(path.read_text("utf-8") for path in (ROOT / "codemojex/miniapp/static/net").glob("*.js"))

    [milliseconds] = re.findall(rf"const {name}_MS = ([\d_]+);", source)
    assert getattr(page, f"{name}_S") == int(milliseconds) / 1_000


async def test_the_page_retries_a_full_server_and_polls_if_its_stream_is_held_back(monkeypatch):
    game = '{"id": 1, "ending": null, "guesses": [%s]}'
    responses = [
        Response(503, {}, b'{"error": {"reason": "server_full", "message": ""}}'),
        Response(200, {}, b"{}"),
        Response(200, {}, b'{"game": %s}' % (game % "").encode()),
    ]
    snapshot = (
        b'event: game\ndata: %s\n\nevent: cursor\ndata: "a"\n\n' % (game % '{"pending": false}').encode()
    )

    class Client:
        async def send(self, method, path, *_):
            return (
                Response(200, {}, snapshot)
                if "after=" in path
                else (responses or [Response(200, {}, b"")]).pop(0)
            )

        def stream(self, _):
            return held_back

    held_back = asyncio.Semaphore(0)  # entering it never returns
    monkeypatch.setattr(page, "PROBE_AFTER_S", 0.01)
    requests = Counter()
    async with asyncio.timeout(10), asyncio.TaskGroup() as tasks:
        opened = page.Page(Client(), tasks.create_task, requests, is_patient=True)
        await opened.launch()
        await opened.until(scored=1)
        opened.close()

    assert opened.refused
    assert requests.pop("failed: server_full") == 1
    assert requests == {"GET session": 3, "POST daily": 1, "GET events": 1, "GET long poll": 2}


@pytest.mark.parametrize(("in_app", "guesses"), [(True, 5 * app.GUESSES), (False, 5 * chat.GUESSES + 1)])
async def test_everyone_in_a_small_rush_wins_and_shares(in_app, guesses):
    assert set(chat.MIX[:5]) == set(chat.MIX)
    result = await Rush(in_app, rate=5, seconds=1, think_s=0.7).measure(Subject(CURRENT, SQLITE))

    assert [result[name] for name in ("arrived", "boards", "finished")] == [5, 5, 5]
    assert [result[name] for name in ("sent", "answered", "lost", "violations")] == [guesses, guesses, 0, []]
    if in_app:
        assert [result[name] for name in ("gave_up", "refused_guesses", "hints", "joins")] == [0, 0, 2, 1]


async def test_a_guess_that_the_app_refuses_is_not_lost_but_its_player_gives_up(monkeypatch):
    submit = page.Page.submit
    monkeypatch.setattr(page.Page, "submit", lambda self, symbols: submit(self, symbols[1:]))

    result = await Rush(True, rate=1, seconds=1, think_s=0).measure(Subject(CURRENT, SQLITE))

    assert [result[name] for name in ("sent", "refused_guesses", "lost", "gave_up")] == [1, 1, 0, 1]


async def test_a_submitted_guess_that_the_bot_never_admits_is_lost(monkeypatch):
    press = Person.press

    async def press_all_but_submit(person, message, data):
        return "" if "submit" in data else await press(person, message, data)

    monkeypatch.setattr(Person, "press", press_all_but_submit)
    monkeypatch.setattr(chat, "_TAP_INTERVAL_S", 0.3)
    monkeypatch.setattr("bench.crowd.rush.PATIENCE_S", 5.0)

    result = await Rush(False, rate=1, seconds=1, until=Until.EMPTY, think_s=0).measure(
        Subject(CURRENT, SQLITE)
    )

    assert [result[name] for name in ("sent", "finished", "lost")] == [1, 0, 1]
