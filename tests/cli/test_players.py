"""`codemojex player find`, `trace` and `bans`."""

import json
import shlex

import pytest

from codemojex.play.people import players
from codemojex.play.people.players import Person
from codemojex.store import schema
from tests.play.makers import ADA, BO, SECRET, T0, open_table

pytestmark = pytest.mark.slow


async def _add(store, *people):
    await store.transact(lambda tx: [players.upsert_player(tx, person, T0) for person in people])


def _rows(done):
    return [json.loads(line) for line in done.stdout.splitlines()]


async def test_find_ignores_case_and_accents_and_treats_wildcards_as_text(cli, store, monkeypatch):
    monkeypatch.setattr("codemojex.store.ranges.RANGE_SIZE", 2)
    names = ["Фёдор", "Straße", "İpek", "100%", "x_y", "Adam", "@ada"]
    await _add(store, ADA, *(Person(id, name) for id, name in enumerate(names, 1)))

    for query, expected in {
        "ФЕДОР": [1],
        "STRASSE": [2],
        "ipek": [3],
        "%": [4],
        "_": [5],
        "'\\": [],
        "ada": [ADA.id, 7, 6],
        "@ADA": [ADA.id],
        "ada  love": [ADA.id],
        str(ADA.id): [ADA.id],
    }.items():
        assert [row["id"] for row in _rows(await cli("player", "find", query, "--json"))] == expected


async def test_find_escapes_names_and_reports_a_truncated_list(cli, store):
    await _add(store, *(Person(id, "Eve\x1b[2J\nforged row") for id in (1, 2)))

    done = await cli("player", "find", "eve", "--limit", "1")

    assert done.stdout.count("\n") == 2
    assert "Eve\\u001b[2J" in done.stdout
    assert "--limit" in done.stderr
    assert "Several" in (await cli("player", "trace", "eve", code=1)).stderr


async def test_trace_shows_progress_without_revealing_a_correct_guess(cli, store):
    table = await open_table(store)
    first = await table.guess(seconds=1)
    await table.score(first, seconds=5)
    second = await table.guess(SECRET, seconds=6)

    as_json = await cli("player", "trace", "lovelace", "--json")
    text = await cli("player", "trace", str(ADA.id), "--limit", str(2**63 - 1))

    found = [(row["id"], row["status"], row["queued_ms"], row["scored_ms"]) for row in _rows(as_json)]
    assert found == [(second.id, "admitted", None, None), (first.id, "scored", None, 4_000)]
    assert second.id in text.stdout
    assert set(SECRET).isdisjoint(text.stdout + as_json.stdout)


async def test_trace_prefers_a_unique_exact_name_match(cli, store):
    table = await open_table(store)
    guess = await table.guess(seconds=1)
    await _add(store, Person(1, "Ada Lovelace II"))

    assert [row["id"] for row in _rows(await cli("player", "trace", "ada lovelace", "--json"))] == [guess.id]


async def test_commands_accept_a_name_or_username_and_say_whom_they_chose(cli, store):
    await _add(store, Person(1, "Adam\nforged", username="ada"), Person(2, "Fjodor"), Person(3, "Fjola"))

    for command in ("ban @ada", "unban 'ADAM  forged'", "export @ada", "forget --yes @Ada"):
        done = await cli("player", *shlex.split(command), "--json")
        (result,) = _rows(done)
        assert "player 1 (Adam forged, @ada)" in done.stderr
        assert (result["player"][0]["id"] if "export" in command else result["player"]) == 1
    for name in ("fjo", "@fjodor", "", " "):
        await cli("player", "ban", name, code=2)
    assert _rows(await cli("player", "bans", "--json")) == []


@pytest.mark.parametrize("command", ["ban", "unban", "pause", "resume", "export", "forget"])
async def test_part_of_a_name_is_refused(cli, store, command):
    await _add(store, Person(1, "Joanna Smith", username="annie"))

    for name in ("Anna", "Joanna", "annie", "\N{COMBINING ACUTE ACCENT}"):
        done = await cli("player", command, name, stdin="y\n", code=2)
        assert (done.stdout, "the whole name, the @username or the ID" in done.stderr) == ("", True)
    assert _rows(await cli("player", "bans", "--json")) == []


async def test_a_whole_name_is_accepted_only_if_one_player_has_it(cli, store):
    await _add(store, Person(1, "Ann"), Person(2, "Joanna"), Person(3, "Annabel"))
    assert _rows(await cli("player", "ban", "ann", "--json"))[0]["player"] == 1

    await _add(store, Person(4, "Ánn"))
    assert "Several" in (await cli("player", "ban", "Ann", code=2)).stderr


async def test_bans_lists_each_ban_once_regardless_of_the_bot_token(cli, store):
    await _add(store, ADA)
    for person in (ADA, BO):
        await cli("player", "ban", str(person.id))

    for token in ("7:token", "7:rotated", ""):
        rows = _rows(await cli("player", "bans", "--json", TELEGRAM_TOKEN=token))
        assert [(row["player"], row["name"]) for row in rows] == [(BO.id, None), (ADA.id, "Ada Lovelace")]

    await _add(store, BO)
    await cli("player", "unban", str(ADA.id))
    assert [row["name"] for row in _rows(await cli("player", "bans", "--json"))] == ["Bo"]


async def test_bans_lists_the_hash_of_an_earlier_release_without_an_id(cli, store):
    await store.transact(lambda tx: tx.execute(schema.bans.insert().values(mark="f" * 64, banned_at=T0)))

    assert [row["player"] for row in _rows(await cli("player", "bans", "--json"))] == [None]
