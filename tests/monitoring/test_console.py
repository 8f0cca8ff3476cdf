"""The game's console pages: pending work, guess traces and operator actions, without revealing secrets."""

from __future__ import annotations

import asyncio
import json
import os
import re
import socket
from datetime import UTC, datetime, timedelta

import pytest

import emq
from codemojex.config.settings import Settings
from codemojex.monitoring.console.charts import charts
from codemojex.monitoring.console.guesses import guess_table
from codemojex.monitoring.console.pages import GamePages
from codemojex.monitoring.queries import reports
from codemojex.play.admission import enqueued, updates
from codemojex.store.deployment import set_maintenance
from codemojex.store.engine import open_store
from emq import console
from emq.console.routing import Failed
from tests.emq.control.console import ask, forms, get, press, words
from tests.play.makers import ADA, FAR, NEAR, SECRET, T0, open_table
from tests.support.forks import Program
from tests.support.waiting import until


async def test_console_shows_pending_work_traces_a_guess_and_runs_operator_actions(
    sqlite_url: str, valkey_url: str, queue: str
) -> None:
    # One guess is scored, one is not enqueued yet, and one update is quarantined.
    store = open_store(sqlite_url)
    table = await open_table(store)
    scored, waiting = await table.guess(update_id=77), await table.guess("🍍🍒🍓🍇🍌🍎")
    await store.transact(lambda tx: enqueued.mark_enqueued(tx, [scored.id], table.at(2)))
    await table.score(scored)
    await store.transact(
        lambda tx: updates.quarantine_update(tx, 78, "ValueError", '{"update_id": 78}', T0, ADA.id)
    )
    await store.transact(lambda tx: set_maintenance(tx, T0))
    settings = Settings(_env_file=None, guess_queue=queue, notify_queue=f"{queue}.notify")  # type: ignore[call-arg]
    async with emq.connect(valkey_url) as conn:
        site = console.Site(conn, [queue])
        site.add(*GamePages(site.known, store, settings).sections())

        number = str(table.game.id)
        health, games, guesses = [await get(site, path) for path in ("health", "games", "guesses")]
        one_game, trace = await get(site, "games", id=number), await get(site, "guesses", id=scored.id)

        assert "a guess has waited for its score" in health.body
        assert "codemojex maintenance off" in health.body
        assert "ValueError" in health.body
        assert f'href="/games?id={number}"' in games.body
        assert all(guess.id in page.body for guess in (scored, waiting) for page in (guesses, one_game))
        steps = [trace.body.find(f">{step}<") for step in ("Admitted", "Queued", "Scored", "Delivered")]
        assert 0 < steps[0] < steps[1] < steps[2] < steps[3]
        html = "".join(page.body for page in (health, games, guesses, one_game, trace))
        assert not {*SECRET, *NEAR} & {*html}

        assert [(await get(site, path, id="9" * 30)).status for path in ("games", "guesses")] == [404, 200]
        assert "over" in await press(site, "games", "end", {"id": number})
        assert isinstance(await press(site, "games", "end", {"id": number}), Failed)
        assert "Outcome given up" in words(ended := await get(site, "games", id=number))
        assert not {*SECRET} & {*ended.body}
        assert (await get(site, "games", id="404")).status == 404
        assert "Admitted" in (await get(site, "guesses", id=f'"{scored.id}"')).body
        assert "No games in progress" in (await get(site, "games")).body
    await store.aclose()


async def test_drop_and_replay_apply_only_to_what_the_health_page_showed(sqlite_url: str, queue: str) -> None:
    store = open_store(sqlite_url)
    table = await open_table(store)

    async def fail_update_and_write_message(number: int, symbols: str, seconds: float) -> None:
        await table.score(await table.guess(symbols), seconds=seconds)
        await store.transact(lambda tx: updates.quarantine_update(tx, number, "Error", "{}", T0, ADA.id))

    await fail_update_and_write_message(1, NEAR, 5)
    site = console.Site(None, [queue])
    site.add(*GamePages(site.known, store, Settings(_env_file=None)).sections())  # type: ignore[call-arg]
    shown = dict(forms(await get(site, "health")))
    await fail_update_and_write_message(2, FAR, (datetime.now(UTC) - T0).total_seconds() + 1)

    assert isinstance(await press(site, "health", "replay"), Failed)
    for label, action in (("Replay", "replay"), ("Discard messages", "drop")):
        answers = [await press(site, "health", action, **shown[label]) for _ in range(2)]
        assert [isinstance(answer, Failed) for answer in answers] == [False, True]
    assert [each.update_id for each in await store.read(lambda tx: reports.poisoned_updates(tx, 9))] == [2]
    assert [each.notices for each in await store.read(lambda tx: reports.waiting_chats(tx, 9))] == [1]
    assert re.findall(r">(pending|dropped)<", (await get(site, "guesses")).body) == ["pending", "dropped"]
    await store.aclose()


@pytest.mark.parametrize("count", [50, 51])
def test_truncated_list_is_marked_as_truncated(count: int) -> None:
    page = guess_table([reports.GuessTimes("JOB", 1, 1, T0, T0, T0, T0)] * count)
    assert page.count(">JOB<") == 50
    assert ("Showing the first 50" in page) is (count > 50)


def test_charts_show_rate_depth_and_p90_latency() -> None:
    def guess(second: int) -> reports.GuessTimes:
        at = T0 + timedelta(seconds=second)
        return reports.GuessTimes("", 1, 1, at, at, at + timedelta(seconds=second % 10), None)

    times = [guess(second) for second in range(119, 0, -1)]
    rate, depth, scored, reply = charts(times, [(0.0, 7.0)], T0 + timedelta(seconds=120))
    assert ">60<" in rate
    assert ">7<" in depth
    assert ">9 s<" in scored
    assert ">-<" in reply


@pytest.mark.slow
async def test_console_command_serves_pages_while_the_database_is_unavailable(
    valkey_url, short_folder
) -> None:
    unreachable_url = "postgresql://nobody@127.0.0.1:1/nothing"
    settings = {"DATABASE_URL": unreachable_url, "REDIS_URL": valkey_url, "CODEMOJEX_HOME": str(short_folder)}
    systemd = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    systemd.bind(settings.setdefault("NOTIFY_SOCKET", str(short_folder / "notify")))
    words, log = ("codemojex.cli.main", "console", "--listen", "0", "--json"), short_folder / "log"
    program = Program.start("console", words, {"PATH": os.environ["PATH"], **settings}, short_folder, log)
    try:
        await until(lambda: '"url"' in program.output or program.code is not None)
        assert program.code is None, program.output
        (line,) = [line for line in program.output.splitlines() if '"url"' in line]

        page = await asyncio.to_thread(ask, json.loads(line)["url"])

        assert (page.status, "The database is unavailable" in page.read().decode()) == (503, True)
        assert systemd.recv(99) == b"READY=1"
    finally:
        assert program.stop() == 0
        systemd.close()
