"""The console's Players and Days pages: what they find, whom they pause, and what they cost the database."""

from __future__ import annotations

import asyncio
import threading

import pytest
from sqlalchemy import event
from sqlalchemy.util import await_

import emq
from codemojex.config.settings import Settings
from codemojex.monitoring.console.pages import GamePages
from codemojex.play.admission.guesses import Guesses, Source
from codemojex.play.people.players import Person, upsert_player
from codemojex.scoring.guess_lanes import GuessLanes
from emq import console
from emq.console.routing import Failed, Request
from tests.emq.control.console import HOSTILE, forms, get, press, words
from tests.play.makers import ADA, NEAR, NO_RATE_LIMIT, T0, mint, open_table
from tests.play.plans import full_scans
from tests.support.statements import sent_by


@pytest.fixture
async def site(store, valkey_url, queue, monkeypatch):
    monkeypatch.setattr("codemojex.store.ranges.RANGE_SIZE", 4)
    monkeypatch.setattr("codemojex.monitoring.queries.days._ROWS_PER_QUERY", 4)
    people = [ADA, Person(1, HOSTILE, username="eve"), *(Person(id, f"Bo {id}") for id in range(2, 12))]
    await store.transact(lambda tx: [upsert_player(tx, person, T0) for person in people])
    async with emq.connect(valkey_url) as conn:
        site = console.Site(conn, [queue])
        site.add(*GamePages(site.known, store, Settings(_env_file=None, guess_queue=queue)).sections())
        yield site


async def test_the_box_finds_a_player_by_name_username_or_id_and_names_stay_text(site, store):
    guess = await (await open_table(store)).guess()

    for name in ("LOVELACE", "@ada"):
        page = await get(site, "players", name=name)
        assert (page.body.count("/players?id="), page.live) == (1, False)
        assert f"/players?id={ADA.id}" in page.body
    assert (await get(site, "players", name=f" {ADA.id} ")).body == f"/players?id={ADA.id}"
    assert "No players match" in words(await get(site, "players", name="@ad"))
    page = await get(site, "players", id=str(ADA.id))
    assert all(text in words(page) for text in ("Ada Lovelace", "@ada", guess.id))
    assert not {*NEAR} & {*page.body}

    for query in ({"name": "@eve"}, {"name": HOSTILE}, {"id": "1"}, {"id": HOSTILE}):
        body = (await get(site, "players", **query)).body
        assert "&lt;script&gt;" in body
        assert not any(text in body for text in ("<script", "\x1b", "\u202e"))


async def test_a_number_that_is_nobodys_id_is_searched_as_a_name(site, store):
    await store.transact(lambda tx: upsert_player(tx, Person(77, "2048"), T0))

    assert "/players?id=77" in (await get(site, "players", name="2048")).body


async def test_players_can_be_looked_up_while_the_queue_server_is_stopped(site):
    site.known.conn = None

    pages = [await get(site, "players"), await get(site, "players", id=str(ADA.id))]

    assert [(page.status, "queue cannot be read" in page.body, forms(page)) for page in pages] == [
        (200, True, [])
    ] * 2
    assert "Ada Lovelace" in words(pages[1])


async def test_a_paused_players_guess_is_not_reported_as_overdue(site, store, queue, monkeypatch):
    monkeypatch.setattr("codemojex.monitoring.probe.CACHE_TTL_S", 0)
    await (await open_table(store)).guess()
    lanes = GuessLanes(site.known.conn, queue)
    await lanes.pause(404)
    assert "a guess has waited" in (await get(site, "health")).body

    await lanes.pause(ADA.id)

    page = await get(site, "health")
    assert ("a guess has waited" in page.body, "paused players" in page.body) == (False, True)


async def test_only_a_known_player_is_paused_and_only_from_the_state_that_was_shown(site, queue):
    lanes, ada = GuessLanes(site.known.conn, queue), str(ADA.id)
    assert forms(await get(site, "players")) == []

    for nobody in ("404", "0", "-1", "Ada", "9" * 30):
        assert (await get(site, "players", id=nobody)).status == 404
        assert isinstance(await press(site, "players", "pause", player=nobody), Failed)
    assert isinstance(await press(site, "players", "", player=ada), Failed)
    assert await lanes.paused() == []

    for action, paused in (("Pause", [ADA.id]), ("Resume", [])):
        assert forms(await get(site, "players", id=ada)) == [(action, {"player": ada})]
        answers = [await press(site, "players", action.lower(), player=ada) for _ in range(2)]
        assert [isinstance(answer, Failed) for answer in answers] == [False, True]
        assert await lanes.paused() == paused

    await lanes.pause(404)  # as if this player had since deleted their data
    assert forms(await get(site, "players")) == [("Resume", {"player": "404"})]
    await press(site, "players", "resume", player="404")
    assert await lanes.paused() == []


async def test_an_id_is_one_lookup_and_a_refresh_neither_searches_nor_counts(site, store):
    for id in (str(ADA.id), "404"):
        with sent_by(store) as sent:
            await get(site, "players", id=id)
        queries = [(sql, values) for sql, values in sent if sql.startswith("SELECT")]
        assert sum("FROM players" in sql for sql, _ in queries) == 1
        assert await full_scans(store, dict(queries)) == set()

    with sent_by(store) as sent:
        for path, query in (("days", {}), ("players", {"name": "Bo"})):
            assert not (await site.answer(Request((path,), query, refresh=True))).live
    assert [sql for sql, _ in sent if "FROM" in sql] == []


@pytest.mark.parametrize(
    ("path", "query"), [("days", {}), ("players", {"name": "Bo"})], ids=["days", "search"]
)
async def test_scans_take_turns_in_short_reads_and_leave_the_writer_to_guesses(site, store, path, query):
    table, scans = await open_table(store), []
    connections: set[object] = set()

    def begin_scan(tx, _cursor, sql, *_):
        if "FROM players" in sql and "players.id <=" in sql:
            connections.add(tx)
            scans.append((tx, len(connections), threading.current_thread()))

    event.listen(store._engine, "before_cursor_execute", begin_scan)
    event.listen(store._engine, "rollback", connections.discard)
    event.listen(store._engine, "commit", connections.discard)

    def submit_while_pages_load(tx):
        Guesses(tx, T0, mint, NO_RATE_LIMIT).submit(table.game, table.ada, list(NEAR), Source(ADA.id, 1, T0))
        return await_(asyncio.gather(*(get(site, path, **query) for _ in range(10))))

    pages = await store.transact(submit_while_pages_load)

    assert {(page.status, page.live) for page in pages} == {(200, False)}
    transactions, simultaneous, threads = zip(*scans, strict=True)
    assert len(set(transactions)) == len(scans) >= 10 * 3  # each range is read in a transaction of its own
    assert max(simultaneous) == 1
    assert store.kind == "PostgreSQL" or threading.main_thread() not in threads
