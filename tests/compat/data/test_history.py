"""Each release's database survives `db upgrade` and default settings, on SQLite and PostgreSQL."""

from __future__ import annotations

import json
import re
from collections import Counter
from datetime import timedelta

import pytest

import emq
from tests.compat.data.changes import STREAK_COLUMNS, exported, renamed_command, with_challenges
from tests.compat.data.installation import Installation
from tests.compat.data.recordings import RELEASES, data_of, read
from tests.compat.data.rows import Tables, losses, read_tables

WITH_BACKUPS = [release for release in RELEASES if (data_of(release) / "sqlite/backup.gz").exists()]


@pytest.fixture
def upgraded(release, empty_database_url, emq_server, tmp_path) -> Installation:
    installation = Installation(release, empty_database_url, emq_server, tmp_path)
    installation.command("db", "upgrade")
    return installation


@pytest.fixture
async def game(upgraded):
    """The running system. After each test, the audit must be clean and the log free of errors."""
    async with upgraded.running() as game:
        yield game
        await game.ends_well()


def without_work_in_flight(tables: Tables) -> Tables:
    return tables | {
        "guesses": [guess for guess in tables["guesses"] if guess["told_at"]],
        "notices": [notice for notice in tables["notices"] if notice["sent_at"]],
    }


def proof_in(reply: str) -> list[str]:
    """Return the parts of a /verify reply that do not depend on wording: verdict, seal, nonce and command."""
    finished = reply.partition("🔒")[0]  # the open game's commitment follows
    return sorted(re.findall(r"[✅❌]|printf .*|[0-9a-f]{32,}", finished))


def numbers_in(reply: str) -> Counter[str]:
    """Count the numbers in a reply, except the maximum in a score such as 560/600."""
    without_streak = re.sub("🔥.*", "", reply)  # streaks may grow; the export test covers them
    return Counter(re.findall(r"(?<![/\d])\d+", without_streak))


def test_db_upgrade_keeps_every_row_and_value(upgraded):
    guessed_at = [guess["admitted_at"] for guess in upgraded.expected["guesses"]]
    assert max(guessed_at) - min(guessed_at) >= timedelta(days=130)

    assert losses(upgraded.expected, read_tables(upgraded.database_url)) == {}
    upgraded.command("db", "check")


async def test_default_settings_delete_nothing(upgraded, game):
    expected = without_work_in_flight(upgraded.expected)
    # `updates` holds three days of deduplication marks, as in every release. Showing a result redraws its card.
    transient = {"updates", "cards.message_id", "cards.shown_at"}
    assert losses(expected, read_tables(upgraded.database_url), ignore=transient) == {}

    await game.pass_time(days=400)

    history = {name: expected[name] for name in ("guesses", "hints", "finishes", "notices")}
    history["games"] = [each for each in expected["games"] if each["closed_at"]]
    assert losses(history, read_tables(upgraded.database_url)) == {}


async def test_work_in_flight_is_finished_once(upgraded, game):
    [unscored] = [guess for guess in upgraded.expected["guesses"] if guess["points"] is None]
    [unsent] = [notice for notice in upgraded.expected["notices"] if notice["sent_at"] is None]
    guesser = await game.person(game.name_of(unscored["player_id"]))
    recipient = await game.person(game.name_of(unsent["chat_id"]))

    [guess] = await guesser.chat.guessed()
    assert (guess.id, guess.exact, guess.misplaced) == (unscored["id"], 0, len(guess.symbols))
    assert sum(guess.symbols in text for text in guesser.chat.texts) == 1
    assert sum(recipient.chat.played.commitment[:16] in text for text in recipient.chat.texts) == 1
    async with emq.connect(game.app.settings.redis_url) as conn:
        assert (await conn.queue(game.app.settings.guess_queue).counts()).dead == 0


async def test_players_see_the_same_proofs_totals_and_leaderboards(upgraded, game, monkeypatch):
    # The releases counted a finished daily only after its day had ended; see tests/flows/test_daily_stats.py.
    monkeypatch.setattr("codemojex.play.daily.unsettled.of", lambda *_: [])
    for player in upgraded.report["players"]:
        person, replies = await game.person(player["name"]), dict(player["replies"])

        await person.says("/verify")
        assert "✅" in person.last
        assert proof_in(person.last) == proof_in(replies.pop("/verify"))

        for command, reply in replies.items():
            await person.says(renamed_command(upgraded.release, command))
            expected = with_challenges(reply, upgraded.expected, person.id)
            assert numbers_in(expected) <= numbers_in(person.last), f"{expected}\n\nbecame\n\n{person.last}"


async def test_export_contains_everything_the_release_exported(upgraded, game):
    for player in upgraded.report["players"]:
        person = await game.person(player["name"])

        await person.says("/privacy export")

        [file] = [message for message in person.chat.messages if "document" in message.raw]
        old, new = exported(upgraded.release, player["export"]), json.loads(game.document(file))
        assert old["guesses"]
        changing = {f"player.{name}" for name in ("seen_at", *STREAK_COLUMNS)}
        assert losses(old, new, ignore={"updates", *changing}) == {}
        for name in STREAK_COLUMNS:
            if before := old["player"][0].get(name):
                assert new["player"][0][name] >= before


async def test_open_games_can_be_won_and_new_ones_started(upgraded, game):
    group = await upgraded.group(game)
    solo = [each.alone for each in group.participants.values()]
    playing = [person for person in (*solo, group.bo) if any(each.open for each in person.chat.games)]
    [daily] = [each for each in game.games if each.open and each.kind == "daily"]
    assert len([*playing, daily]) == sum(each["state"] == "open" for each in upgraded.expected["games"])

    for person in playing:
        await person.guesses(person.chat.secret)
    await group.eli.alone.guesses(daily.secret)
    await game.pass_time(days=1)

    assert [person.chat.winner for person in playing] == [person.name for person in playing]
    assert ("Eli", 2) in [(each.name, each.guesses) for each in await game.finishes(daily)]
    modes = {player["id"]: player["mode"] or "pegs" for player in upgraded.expected["players"]}
    for person in solo:
        await person.says("/new")
        assert (person.chat.played.state, person.chat.played.mode) == ("open", modes[person.id])


@pytest.mark.usefixtures("starts_processes")
@pytest.mark.parametrize("release", WITH_BACKUPS)
def test_backup_restores_over_an_upgraded_database(upgraded, tmp_path):
    backup = tmp_path / "old.backup"
    backup.write_bytes(read(upgraded.files / "backup.gz"))
    before = read_tables(upgraded.database_url)
    upgraded.command("maintenance", "on")  # a change for the restore to undo

    upgraded.command("restore", "--replace", str(backup))
    upgraded.command("db", "upgrade")

    upgraded.command("db", "check")
    after = read_tables(upgraded.database_url)
    assert losses(before, after) == losses(after, before) == {}
