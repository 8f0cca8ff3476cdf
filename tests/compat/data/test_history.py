"""Each release's database survives `db upgrade` and default settings, on SQLite and PostgreSQL."""

from __future__ import annotations

import json
import operator
import re
from collections import Counter
from datetime import timedelta
from functools import partial, reduce

import pytest
from sqlalchemy import union_all

import emq
from codemojex.game.modes import Mode
from codemojex.play.views import stats
from codemojex.process.queue_owners import ForeignQueue, QueueOwners
from codemojex.store.schema import games
from codemojex.testing.miniapp import ApiError
from tests.compat.data import changes, leaderboards
from tests.compat.data.changes import STREAK_COLUMNS
from tests.compat.data.recorders.restart import ask_the_api, chat_text
from tests.compat.data.recordings import data_of, for_releases, has_database, read
from tests.compat.data.rows import RESTORED_AT, Tables, gains_of_restore, losses, read_tables


def proof_in(reply: str) -> list[str]:
    """Return the parts of a /verify reply that do not depend on wording: verdict, seal, nonce and command."""
    finished = reply.partition("🔒")[0]  # the open game's commitment follows
    return sorted(re.findall(r"[✅❌]|printf .*|[0-9a-f]{32,}", finished))


def numbers_in(reply: str) -> Counter[str]:
    """Count the numbers in a reply, except the maximum in a score such as 560/600."""
    without_streak = re.sub("🔥.*", "", reply)  # streaks may grow; the export test covers them
    return Counter(re.findall(r"(?<![/\d])\d+", without_streak))


def facts_in(text: str, tables: Tables) -> set[str]:
    """Return the numbers, game emojis and players' names in a text."""
    symbols = {symbol for game in tables["games"] for symbol in game["keyboard"]}
    names = {player["first_name"] for player in tables["players"]}
    return {*numbers_in(text), *symbols.intersection(text), *names.intersection(re.findall(r"\w+", text))}


def leaves_of(value: object, path: str = "") -> set[tuple[str, object]]:
    """Flatten a response into paths and values, without the coach's sentences. Lists also give their length."""
    if isinstance(value, dict):
        fields = (name for name in value if name not in ("lesson", "comment"))
        return {leaf for name in fields for leaf in leaves_of(value[name], f"{path}.{name}")}
    if isinstance(value, list):
        items = {leaf for index, item in enumerate(value) for leaf in leaves_of(item, f"{path}[{index}]")}
        return {(f"len({path})", len(value)), *items}
    return {(path, value)}


def common(observations):
    """Return what every restart of the release showed."""
    return reduce(operator.and_, observations)


@for_releases(has_database)
def test_db_upgrade_keeps_every_row_and_value(upgraded):
    guessed_at = [guess["admitted_at"] for guess in upgraded.expected["guesses"]]
    assert max(guessed_at) - min(guessed_at) >= timedelta(days=130)

    assert losses(upgraded.expected, read_tables(upgraded.database_url)) == {}
    upgraded.command("db", "check")


# Starting the system is the expensive part, so each of the next two tests makes several checks.


@pytest.mark.thorough
@for_releases(has_database)
async def test_restart_finishes_the_work_in_flight_and_deletes_nothing(upgraded, game):
    await check_work_in_flight_is_finished_once(upgraded, game)
    if b"codemojex.owner" in read(upgraded.files / "queue.json"):
        await check_queues_keep_their_owner(game)
    if "sightings" in upgraded.expected:
        await check_group_members_are_recognized(upgraded, game)
    await check_default_settings_delete_nothing(upgraded, game)


@pytest.mark.thorough
@for_releases(has_database)
async def test_players_see_the_same_proofs_totals_and_leaderboards(upgraded, game, monkeypatch):
    # This release's `/stats` left out a daily until its day had ended, so the test does the same.
    # tests/flows/test_daily_stats.py covers the difference.
    if not changes.counts_open_dailies(upgraded.release):
        monkeypatch.setattr("codemojex.play.daily.unsettled.of", lambda *_: [])
    if not changes.counts_blind_games(upgraded.release):
        kept, deleted = stats._SELECT_RESULTS_BY_LEVEL.selects
        without_blind = union_all(kept.where(games.c.mode != Mode.BLIND), deleted).order_by("guesses")
        monkeypatch.setattr(stats, "_SELECT_RESULTS_BY_LEVEL", without_blind)
    if upgraded.restarts:
        await check_mini_app_responses(upgraded, game)
    await check_replies(upgraded, game)
    await check_exports(upgraded, game)
    if upgraded.restarts:
        await check_repeated_app_guess_is_a_duplicate(upgraded, game)


async def check_work_in_flight_is_finished_once(upgraded, game):
    guesser, recipient = await game.person("Bo"), await game.person("Eli")
    unscored = [guess for guess in upgraded.expected["guesses"] if guess["points"] is None]
    [own] = [guess for guess in unscored if guess["player_id"] == guesser.id]

    [guess] = await guesser.chat.guessed()
    assert (guess.id, guess.exact, guess.misplaced) == (own["id"], 0, len(guess.symbols))
    assert sum(guess.symbols in text for text in guesser.chat.texts) == 1
    assert sum(recipient.chat.games[-1].commitment[:16] in text for text in recipient.chat.texts) == 1
    async with emq.connect(game.app.settings.redis_url) as conn:
        assert (await conn.queue(game.app.settings.guess_queue).counts()).dead == 0

    tables = read_tables(upgraded.database_url)
    scored = {guess["id"] for guess in tables["guesses"] if guess["points"] is not None}
    assert {guess["id"] for guess in unscored} <= scored
    if upgraded.restarts:
        sent = {notice["id"] for notice in tables["notices"] if notice["sent_at"] and not notice["failure"]}
        # Deleting a player's data also deletes their pending messages, so those may or may not be sent first.
        forgotten = {each["player_id"] for each in upgraded.expected["requests"] if each["kind"] == "forget"}
        optional = {each["id"] for each in upgraded.expected["notices"] if each["chat_id"] in forgotten}
        assert not forgotten & {player["id"] for player in tables["players"]}
        assert common(set(restart["delivered"]) for restart in upgraded.restarts) - optional <= sent
        for chat_id in upgraded.restarts[0]["chats"].keys() - set(map(str, forgotten)):
            old, new = (
                [each["chats"][chat_id] for each in upgraded.restarts],
                await chat_text(game, int(chat_id)),
            )
            shown = map(changes.without_folded_lines, map(changes.without_hidden_scores, old))
            expected = common(facts_in(text, upgraded.expected) for text in shown)
            assert expected <= facts_in(new, upgraded.expected), f"{old[0]}\n\nbecame\n\n{new}"
            check_hidden_rating_is_stored(old[0], tables, int(chat_id))


def check_hidden_rating_is_stored(old_text, tables, player_id):
    if ratings := changes.hidden_ratings(old_text):
        rows = [row for row in tables["seasons"] if (row["scope"], row["period"]) == (0, "all")]
        assert [row["rating"] for row in rows if row["player_id"] == player_id] == ratings[-1:]


async def check_queues_keep_their_owner(game):
    bot_id = game.telegram.world.bot.id
    owners = QueueOwners(game.app.queue, game.app.settings)

    with pytest.raises(ForeignQueue) as refusal:
        await owners.claim(bot_id + 1)

    assert refusal.value.owner == bot_id
    await owners.claim(bot_id)


async def check_group_members_are_recognized(upgraded, game):
    """Telegram does not say who is a member, so only the release's sightings can admit or refuse a player."""
    group, link = game.telegram.groups[upgraded.report["group"]["id"]], upgraded.report["app_link"]["link"]
    group.hide_members()

    await (await (await game.person("Bo")).open_app(link)).close()
    for name, reason in {"Dee": "not_a_member", "Eli": "member_unrecognized"}.items():
        with pytest.raises(ApiError) as refusal:
            await (await game.person(name)).open_app(link)
        assert refusal.value.reason == reason


async def check_default_settings_delete_nothing(upgraded, game):
    expected = upgraded.settled_rows()
    # `updates` holds three days of deduplication marks, as in every release. Showing a result redraws its card.
    transient = {"updates", "cards.message_id", "cards.shown_at"}
    assert losses(expected, read_tables(upgraded.database_url), ignore=transient) == {}

    await game.pass_time(days=400)

    kept = ("guesses", "hints", "finishes", "notices", "notes", "coachings", "challenges", "days", "bans")
    history = {name: expected.get(name, []) for name in kept}
    history["games"] = [each for each in expected["games"] if each["closed_at"]]
    assert losses(history, read_tables(upgraded.database_url)) == {}


async def check_mini_app_responses(upgraded, game):
    requests = upgraded.restarts[0]["requests"]

    responses = await ask_the_api(game, requests)

    for index, (request, response) in enumerate(zip(requests, responses, strict=True)):
        expected = common(leaves_of(restart["responses"][index]) for restart in upgraded.restarts)
        assert changes.api_leaves(upgraded.release, expected) - leaves_of(response) == set(), (
            f"{request} returned {response}"
        )


async def check_repeated_app_guess_is_a_duplicate(upgraded, game):
    sent = upgraded.report["app_guess"]
    app = await (await game.person(sent["name"])).open_app()
    assert await app.client.guess(**sent["request"]) == sent["receipt"] | {"duplicate": True}
    await app.guess(app.secret)
    assert (len(app.board.guesses), app.board.ending.won) == (2, True)


async def check_replies(upgraded, game):
    release, tables = upgraded.release, upgraded.expected
    current = read_tables(upgraded.database_url)
    assert leaderboards.open_daily_points(current)
    for player in upgraded.report["players"]:
        person, recorded = await game.person(player["name"]), upgraded.replies(player["name"])
        for command in recorded[0]:
            sent = changes.renamed_command(release, command)
            await person.says(sent)

            old = [changes.with_challenges(release, each[command], tables, person.id) for each in recorded]
            if command == "/verify":
                assert "✅" in person.last
                assert proof_in(person.last) == proof_in(old[0])
                continue
            new = person.last
            if sent in leaderboards.PERIODS and not changes.ranks_open_dailies(release):
                check_points_gain_only_the_open_daily(old[0], new, current, sent, person.id)
                *old, new = (leaderboards.POINTS_ROW.sub("", text) for text in (*old, new))
            check_hidden_rating_is_stored(old[0], current, person.id)
            expected = common(numbers_in(changes.without_hidden_scores(text)) for text in old)
            assert expected <= numbers_in(new), f"{old[0]}\n\nbecame\n\n{new}"


def check_points_gain_only_the_open_daily(old_reply, new_reply, tables, command, viewer_id):
    rows = partial(leaderboards.expected_rows, tables, leaderboards.PERIODS[command], viewer_id)
    if "points" in old_reply:  # 2272a5b showed only ratings
        assert leaderboards.rows_in(old_reply) == rows(with_open_daily=False)
    assert leaderboards.rows_in(new_reply) == rows(with_open_daily=True)


async def check_exports(upgraded, game):
    for player in upgraded.report["players"]:
        person = await game.person(player["name"])

        await person.says("/privacy export")

        [file] = [message for message in person.chat.messages if "document" in message.raw]
        old, new = changes.exported(upgraded.release, player["export"]), json.loads(game.document(file))
        assert old["guesses"]
        # Bo's guess in flight used his rate limit after he had exported, and `/friends` has reset `reports_ignored`.
        columns = ("seen_at", "pace_tokens", "pace_at", "reports_ignored", *STREAK_COLUMNS)
        changing = {f"player.{name}" for name in columns}
        assert losses(old, new, ignore={"updates", *changing}) == {}
        for name in STREAK_COLUMNS:
            if before := old["player"][0].get(name):
                assert new["player"][0][name] >= before


@for_releases(has_database)
async def test_open_games_can_be_won_and_new_ones_started(upgraded, game):
    group = await upgraded.group(game)
    solo = [each.alone for each in group.participants.values()]
    playing = [person for person in (*solo, group.bo) if any(each.open for each in person.chat.games)]
    [daily] = [each for each in game.games if each.open and each.kind == "daily"]
    recorded = {each["id"] for each in upgraded.expected["games"] if each["state"] == "open"}
    assert {each.id for each in game.games if each.open} == recorded
    assert len(playing) >= 3
    before = read_tables(upgraded.database_url)

    for person in playing:
        await person.guesses(person.chat.secret)
    await group.eli.alone.guesses(daily.secret)
    await game.pass_time(days=1)

    assert [person.chat.winner for person in playing] == [person.name for person in playing]
    assert ("Eli", 2) in [(each.name, each.guesses) for each in await game.finishes(daily)]
    check_open_daily_counts_once(before, read_tables(upgraded.database_url), daily.id)
    modes = {player["id"]: player["mode"] or "pegs" for player in upgraded.expected["players"]}
    for person in solo:
        await person.says("/new")
        assert (person.chat.played.state, person.chat.played.mode) == ("open", modes[person.id])


def check_open_daily_counts_once(before, after, daily_id):
    """Each new result adds its points once, although the leaderboards showed some of them before settlement."""
    closed = {each["id"] for each in before["games"] if each["state"] != "open"}
    results = [each for each in after["finishes"] if each["game_id"] not in closed and each["player_id"] > 0]
    earned = sum((Counter({each["player_id"]: each["points"]}) for each in results), Counter())
    daily = Counter({each["player_id"]: each["points"] for each in results if each["game_id"] == daily_id})
    early = leaderboards.open_daily_points(before)

    assert leaderboards.settled(before, "all", "unsettled_points") == early
    assert {id: daily[id] for id in early} == early
    assert leaderboards.settled(after, "all") == leaderboards.settled(before, "all") + earned
    assert {row["unsettled_points"] for row in after["points"]} == {0}


@pytest.mark.thorough
@for_releases(
    lambda release: has_database(release) and b"contest_wins" in read(data_of(release) / "sqlite/database.gz")
)
async def test_contest_keeps_its_members_wins_and_streak(upgraded, game):
    """Xan joined and won on Monday. Bo only pressed Play, and won on Wednesday, which began the group's streak."""
    group, xan = await upgraded.group(game), await game.person("Xan")
    await group.ada.says("/top")
    assert re.search(r"Xan\D+1\b", group.ada.last), group.ada.last

    await xan.says("/daily")
    await xan.guesses(xan.chat.secret)
    await game.pass_time(days=1)

    await group.ada.says("/top")
    assert re.search(r"Xan\D+2\b", group.ada.last), group.ada.last
    tables = read_tables(upgraded.database_url)
    assert losses({"contest_wins": upgraded.expected["contest_wins"]}, tables) == {}
    assert [contest["streak"] for contest in tables["contests"]] == [2]


@pytest.mark.thorough
@for_releases(lambda release: (data_of(release) / "sqlite/backup.gz").exists())
def test_backup_restores_over_an_upgraded_database(upgraded, tmp_path):
    backup = tmp_path / "old.backup"
    before = read_tables(upgraded.database_url)
    before.pop("heartbeats")  # a restored database starts without any
    for recorded in sorted(upgraded.files.glob("backup*.gz")):
        backup.write_bytes(read(recorded))
        upgraded.command("maintenance", "off" if upgraded.restarts else "on")  # for the restore to undo

        upgraded.command("restore", "--replace", str(backup))
        upgraded.command("db", "upgrade")

        upgraded.command("db", "check")
        after = read_tables(upgraded.database_url)
        assert losses(before, after, ignore={RESTORED_AT}) == gains_of_restore(before, after) == {}, (
            recorded.name
        )
