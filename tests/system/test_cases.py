"""Updates that have broken other bots, replayed through the intake.

Each file in `cases/` holds raw updates or Bot API replies, and describes the expected behaviour.
"""

from __future__ import annotations

import asyncio
import json
import time
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
from structlog.testing import capture_logs
from telegram import Bot
from telegram.error import TelegramError

from codemojex.bot.polling import Poller, UpdateSource
from codemojex.bot.profile import publish_profile
from codemojex.cli.doctor.checks import privacy_finding
from codemojex.game.keyboards import keyboard
from codemojex.game.parsing import parse_guess
from codemojex.game.refusals import TooLong
from codemojex.local.telegram import LocalTelegram
from codemojex.monitoring.readiness import STANDBY_REASON, intake_readiness
from codemojex.store import schema
from codemojex.texts import texts_in
from tests.support.intake import ADA, BO, NEAR, SECRET, IntakeHarness
from tests.support.statements import rows
from tests.support.waiting import until
from tests.system.messages import english
from tests.system.operator import operator

CASES = Path(__file__).with_name("cases")
FRUIT = -1_009_000_000_001
# The date of the updates in the case files.
CASE_DATE = datetime.fromtimestamp(1_796_000_000, UTC)


def case(name: str) -> list[dict[str, Any]]:
    """Load the updates of one case."""
    return json.loads((CASES / f"{name}.json").read_text("utf-8"))["updates"]


@pytest.fixture
async def harness(store) -> IntakeHarness:
    """Ada's private chat with an open game."""
    made = IntakeHarness(store, now=CASE_DATE)
    await made.private(ADA, "/new")
    return made


@pytest.fixture
async def in_group(harness) -> IntakeHarness:
    """The harness, with a second open game in the group that the cases use."""
    await harness.group(BO, "/new")
    return harness


@pytest.mark.parametrize("restarted", [False, True], ids=["at once", "with a restart between"])
async def test_update_sent_twice_counts_as_one_guess(harness, restarted):
    first, second = case("duplicate-update")
    await harness.take(first)

    if restarted:
        harness.restart()
    await harness.take(second)

    assert await harness.guesses() == [SECRET]
    assert len(harness.queued) == 1
    assert harness.intake.counts["duplicate"] == 1


async def test_update_repeated_in_one_batch_counts_as_one_guess(harness):
    await harness.take(*case("duplicate-update"))

    assert await harness.guesses() == [SECRET]
    assert len(harness.queued) == 1


async def test_message_resent_under_a_new_update_id_counts_as_one_guess(harness):
    first, second = case("duplicate-update")

    await harness.take(first, second | {"update_id": 900_002})

    assert await harness.guesses() == [SECRET]
    assert len(harness.queued) == 1


async def test_edited_message_is_not_a_guess_and_its_sender_is_warned_once(harness):
    (edited,) = case("edited-guess")
    before = len(await harness.replies(ADA))

    await harness.take(edited)
    await harness.take(edited | {"update_id": 900_081})

    assert await harness.guesses() == []
    [reply] = (await harness.replies(ADA))[before:]
    assert english("aside-edited") in reply


async def test_variation_selectors_and_invisible_characters_are_ignored_in_a_guess(harness):
    await harness.take(*case("variation-selectors"))

    assert await harness.guesses() == [SECRET]


async def test_dice_message_is_ignored(harness):
    updates = case("lone-dice")
    before = await harness.replies(ADA)

    await harness.take(*updates)

    assert await harness.outcomes(updates) == ["ignored"]
    assert (await harness.guesses(), await harness.replies(ADA)) == ([], before)


async def test_unknown_update_kind_is_recorded_and_does_not_block_the_batch(harness):
    updates = case("unknown-update")

    await harness.take(*updates, harness.message(ADA, SECRET))

    assert await harness.outcomes(updates) == ["unknown"]
    assert await harness.guesses() == [SECRET]


async def test_long_joiner_chain_is_refused_quickly_and_the_next_guess_is_admitted(in_group):
    # Expand the case's text to the length at which it was originally sent.
    harness = in_group
    chain, guess = case("joiner-chain")
    chain["message"]["text"] = text = "\u200d".join("🍎" * 2_001)
    game = await harness.game(FRUIT)
    before = len(await harness.replies(FRUIT))

    with capture_logs() as logged:
        await harness.take(chain, guess)

    # The text is refused, and is not copied to the log.
    assert await harness.guesses() == [SECRET]
    assert [row.game_id for row in await rows(harness.store, schema.guesses)] == [game.id]
    assert await harness.outcomes([chain, guess]) == ["refused", "handled"]
    [reply] = (await harness.replies(FRUIT))[before:]
    assert english("refused-too-long", places=6) in reply
    assert len(str(logged)) < 1_000

    # Refusing it takes less than 10 ms of CPU time.
    costs = []
    for _ in range(5):
        started = time.thread_time()
        with pytest.raises(TooLong) as refusal:
            parse_guess(text, keyboard())
        texts_in("en").refused(refusal.value)
        costs.append(time.thread_time() - started)
    assert min(costs) < 0.01


async def test_joiner_chain_within_the_length_limit_counts_as_one_symbol(harness):
    await harness.private(ADA, "\u200d".join("🍎" * 128))

    assert await harness.guesses() == []
    assert english("refused-not-six", places=6, count=1) in await harness.last_reply(ADA)


async def test_double_tap_counts_as_one_guess_and_both_taps_are_answered(in_group):
    # Compose a full draft.
    harness = in_group
    game = await harness.game(FRUIT)
    for key in range(6):
        await harness.tap(ADA, f"g:{game.id}:{key}:-", FRUIT)
    first, second = (_for_game(tap, game.id) for tap in case("double-tap"))

    await harness.take(first, second)

    assert await harness.guesses() == [SECRET]
    assert len(harness.queued) == 1
    reply = {answer.id: answer.text or "" for answer in harness.answers}
    assert "submitted:" in reply["7000000001"]
    assert "submitted:" not in reply["7000000002"]


async def test_double_tap_on_a_versioned_keyboard_counts_as_one_guess(harness):
    [game] = await harness.games()
    for key in range(6):
        await harness.tap(ADA, f"g:{game.id}:{key}:0")

    # The second tap carries the same draft version as the first.
    reply = [await harness.tap(ADA, f"g:{game.id}:submit:0") for _ in range(2)]

    assert await harness.guesses() == [SECRET]
    assert "submitted:" in reply[0]
    assert english("refused-stale-draft") in reply[1]


async def test_taps_on_a_missing_game_are_answered_and_change_nothing(in_group):
    harness = in_group
    await harness.take(*case("double-tap"))

    assert {answer.id for answer in harness.answers} >= {"7000000001", "7000000002"}
    assert await harness.guesses() == []
    assert await rows(harness.store, schema.poison) == []


async def test_html_in_player_names_is_escaped_once(in_group):
    # Zoë wins a game, which puts her on the group's leaderboard.
    harness = in_group
    (asked,) = case("html-names")
    zoe = asked["message"]["from"]
    await harness.take(_sent_by(harness, zoe, SECRET))
    await harness.score()

    await harness.take(asked)

    # Her name is escaped exactly once.
    written = json.loads((await harness.notices(FRUIT))[-1].data)["text"]
    assert "&lt;3&lt;/a&gt; &amp;&quot;Zoë" in written or '&lt;3&lt;/a&gt; &amp;"Zoë' in written
    assert "A &amp; B &lt;i&gt;" in written
    assert "<3</a> &\"Zoë'" in await harness.last_reply(FRUIT)


async def test_messages_sent_as_a_chat_are_not_guesses_and_get_one_warning(in_group):
    harness = in_group
    updates = case("placeholder-senders")
    anonymous, as_channel, forwarded, posted = updates
    before = len(await harness.replies(FRUIT))

    # Send each update again under new ids.
    await harness.take(*updates)
    await harness.take(*(_with_new_ids(update) for update in updates))

    # The anonymous admin and the user posting as a channel are warned once each. The two channel posts are ignored.
    reply = (await harness.replies(FRUIT))[before:]
    assert reply == [texts_in("en").anonymous_hint()] * 2
    assert await harness.guesses() == []
    assert await harness.outcomes([anonymous, as_channel]) == ["handled", "handled"]
    assert await harness.outcomes([forwarded, posted]) == ["ignored", "ignored"]
    assert {row.id for row in await rows(harness.store, schema.players)} == {ADA, BO}


async def test_anonymous_admin_can_change_settings_and_give_up(in_group):
    harness = in_group
    anonymous = case("placeholder-senders")[0]

    await harness.take(
        _with_command(anonymous, "/settings mode pegs", 1), _with_command(anonymous, "/giveup", 2)
    )

    assert (await rows(harness.store, schema.chats))[0].mode == "pegs"
    assert (await harness.game(FRUIT)).state == "closed"


@pytest.mark.parametrize("order", [(0, 1), (1, 0), (0, 0, 1), (1, 0, 1, 0)], ids=str)
async def test_supergroup_migration_keeps_the_game_in_any_update_order(store, order):
    # The group has an open game and a guess whose result is pending.
    harness = IntakeHarness(store, now=CASE_DATE)
    old, new = -4_000_000_001, -1_009_000_000_002
    notices = case("supergroup-migration")
    await harness.take(harness.message(BO, "/new", old), harness.message(BO, NEAR, old))
    [game] = await harness.games()

    for turn, which in enumerate(order):
        await harness.take(_with_new_ids(notices[which], 10 * turn))

    # The game continues under the new chat id, where message ids start over.
    await harness.take(_with_id(harness.message(ADA, SECRET, new), 2))
    await harness.take(_with_id(harness.message(ADA, NEAR, new), 3))
    assert await harness.guesses() == [NEAR, SECRET, NEAR]
    assert [row.id for row in await harness.games()] == [game.id]
    [room] = await rows(store, schema.rooms)
    assert room.chat_id == new
    assert {row.chat_id for row in await harness.notices()} == {new}
    assert await rows(store, schema.poison) == []


async def test_privacy_mode_is_reported_at_startup_by_doctor_and_in_the_greeting(harness):
    me = json.loads((CASES / "privacy-mode.json").read_text("utf-8"))["api_replies"][0]["result"]
    assert me["can_read_all_group_messages"] is False

    with capture_logs() as logged:
        await publish_profile(_FailingBot(harness.bot), harness.store, polls=True)  # type: ignore[arg-type]
    await harness.take(harness.member(FRUIT, ADA, "left", "member"))
    finding = privacy_finding(me["can_read_all_group_messages"])

    assert any(line["event_key"] == "bot.privacy_mode" and "/setprivacy" in line["event"] for line in logged)
    assert "/setprivacy" in finding.cure
    greeting = await harness.last_reply(FRUIT)
    assert english("greet-privacy") in greeting
    assert "/guess" in greeting


async def test_guess_command_and_replies_to_the_board_work_in_privacy_mode(in_group):
    # In privacy mode, the bot receives only commands and replies.
    harness = in_group
    board = {"message_id": 90, "date": 1, "chat": {"id": FRUIT, "type": "supergroup", "title": "Fruit"}}
    board["from"] = {"id": harness.bot.id, "is_bot": True, "first_name": "codemojex"}

    await harness.group(ADA, f"/guess {NEAR}")
    await harness.group(BO, SECRET, reply_to_message=board)

    assert await harness.guesses() == [NEAR, SECRET]


async def test_second_bot_stands_by_logs_once_and_takes_over(watched):
    first = watched.start("bot")
    leader = await operator(watched, first)
    await leader.waits_for(200, "updates", "polling")
    await asyncio.sleep(10)  # long enough to become the leader

    # Start a second bot, and wait until it has polled again.
    second = watched.start("bot")
    standby = await operator(watched, second)
    answer = await standby.waits_for(503, "updates", "standing by")

    async def conflicts() -> int:
        polls = await watched.control("GET", "requests?method=getUpdates")
        return sum(poll["status"] == 409 for poll in polls)

    async def lost_again() -> bool:
        # The standby's poll ends the leader's, and the leader's retry ends the standby's.
        return await conflicts() >= before + 2

    before = await conflicts()
    await until(lost_again, "the standby has polled again and lost")

    # It is still on standby, reports why, and has logged that once.
    assert (await standby.ready()).of("updates") == (False, "standing by")
    assert answer.reason("updates") == STANDBY_REASON
    assert (await leader.ready()).status == 200
    assert second.output.count("polling.standby") == 1
    assert "polling.standby" not in first.output
    assert (await standby.metrics())["codemojex_ready{updates}"] == 0

    # The leader stops.
    assert first.stop() == 0
    ada = await watched.person("Ada")
    await ada.send("/ping")

    await ada.wait_for_message("I'm here")
    await standby.waits_for(200, "updates", "polling")
    assert second.output.count("polling.handover") + second.output.count("polling.takeover") == 1
    assert (await standby.metrics())["codemojex_ready{updates}"] == 1


async def test_telegrams_conflict_response_puts_the_poller_on_standby(harness):
    [conflict] = json.loads((CASES / "two-pollers.json").read_text("utf-8"))["api_replies"]
    assert conflict["error_code"] == 409
    async with LocalTelegram() as telegram:
        telegram.fail_next("getUpdates", status=409, description=conflict["description"])
        source = UpdateSource(telegram.url, telegram.token)
        await source.open()
        poller = Poller(source, harness.intake)

        polling = asyncio.create_task(poller.run())
        await until(lambda: _is(poller.standby), "it stands by")
        state = intake_readiness(poller, time.monotonic())
        poller.stop()
        await polling
        await source.close()

    assert (state.ready, state.state) == (False, "standing by")
    assert state.reason == STANDBY_REASON


async def _is(value: bool) -> bool:
    return value


class _FailingBot:
    """A bot whose Bot API calls all fail."""

    def __init__(self, bot: Bot) -> None:
        self.bot, self.id = bot.bot, bot.id

    def __getattr__(self, name: str) -> Any:
        return self._refused

    async def _refused(self, *_: Any, **__: Any) -> Any:
        raise TelegramError("not now")


def _for_game(tap: dict[str, Any], game_id: int) -> dict[str, Any]:
    """Redirect a case's tap to the submit button of a group game."""
    query = tap["callback_query"] | {"data": f"g:{game_id}:submit:-"}
    return tap | {"callback_query": query}


def _with_new_ids(update: dict[str, Any], by: int = 1_000) -> dict[str, Any]:
    """Return a copy of a message update with new update and message ids."""
    kind = next(name for name in update if name != "update_id")
    moved = update[kind] | {"message_id": update[kind]["message_id"] + by}
    return {"update_id": update["update_id"] + by, kind: moved}


def _with_command(update: dict[str, Any], text: str, by: int) -> dict[str, Any]:
    """Return a copy of a message update with new ids and a command as its text."""
    again = _with_new_ids(update, by)
    length = len(text.split()[0])
    again["message"] |= {"text": text, "entities": [{"type": "bot_command", "offset": 0, "length": length}]}
    return again


def _sent_by(harness: IntakeHarness, who: dict[str, Any], text: str) -> dict[str, Any]:
    update = harness.message(ADA, text, FRUIT)
    update["message"]["from"] = who
    return update


def _with_id(update: dict[str, Any], message_id: int) -> dict[str, Any]:
    update["message"]["message_id"] = message_id
    return update
