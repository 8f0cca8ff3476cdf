"""A command that follows a guess sees that guess's outcome, without waiting for the worker."""

from __future__ import annotations

import pytest

from codemojex.audit import audit
from codemojex.play.admission.guesses import Limits
from codemojex.store import schema
from codemojex.texts import texts_in
from codemojex.texts.markup import to_plain_text
from tests.support.intake import ADA, BO, FRUIT, MISS, NEAR, SECRET, IntakeHarness
from tests.support.statements import rows
from tests.support.wording import has_message


async def endings(harness):
    return [game.closed_reason for game in await harness.games()]


async def kinds_after_the_worker(harness, chat):
    """Let the worker catch up, check that it finds nothing amiss, and return the kinds of a chat's notices."""
    await harness.score()
    report = await harness.store.read(lambda tx: audit(tx, harness.now))
    assert [each.name for each in report.violations] == []
    return [notice.kind for notice in await harness.notices(chat)]


async def race(harness):
    await harness.private(ADA, "/invite")
    [room] = await rows(harness.store, schema.rooms, kind="link")
    await harness.private(BO, f"/join {room.code}")
    await harness.private(ADA, "/new")


@pytest.mark.parametrize("batches", [[[SECRET, "/new"]], [[SECRET], ["/new"]], [["1 2 3 4 5 6", "/new"]]])
async def test_new_after_the_winning_guess_starts_a_game(harness, batches):
    await harness.private(ADA, "/new")

    for batch in batches:
        await harness.private(ADA, *batch)

    assert await endings(harness) == ["cracked", None]
    assert (await kinds_after_the_worker(harness, ADA))[-3:] == ["result", "ended", "card"]


async def test_new_after_a_winning_tap_starts_a_game(harness):
    await harness.private(ADA, "/new")
    game = await harness.game(ADA)
    taps = [harness.callback(ADA, f"g:{game.id}:{key}:0") for key in (*range(6), "submit")]

    await harness.take(*taps, harness.message(ADA, "/new instead"))

    assert await endings(harness) == ["cracked", None]


async def test_share_after_the_winning_guess_shares_that_game(harness):
    await harness.private(ADA, "/new")

    await harness.private(ADA, SECRET, "/share")

    assert "start=c_" in await harness.last_reply(ADA)


@pytest.mark.parametrize("command", ["/stats", "/top", "/board", "/hint", "/friends"])
async def test_a_reply_is_the_same_whether_or_not_the_worker_has_scored_the_win(harness, command):
    await harness.private(ADA, "/new")

    await harness.private(ADA, SECRET, command)

    early_reply = await harness.last_reply(ADA)
    assert (await kinds_after_the_worker(harness, ADA))[-2:] == ["ended", "text"]
    await harness.private(ADA, command)
    assert await harness.last_reply(ADA) == early_reply


@pytest.mark.parametrize("command", ["/giveup", "/giveup yes"])
@pytest.mark.parametrize(("guess", "ending"), [(SECRET, "cracked"), (MISS, "out_of_guesses")])
@pytest.mark.parametrize("is_scored", [False, True])
async def test_a_game_that_a_guess_has_ended_is_not_given_up(store, command, guess, ending, is_scored):
    harness = IntakeHarness(store, Limits(alone=1, per_second=0))
    await harness.private(ADA, "/new", guess)
    if is_scored:  # the worker scores in one transaction, and settles in the next
        await harness.score(settles=False)

    await harness.private(ADA, command)

    assert await endings(harness) == [ending]
    assert has_message(await harness.last_reply(ADA), "refused-nothing-to-give-up")


async def test_new_in_a_group_follows_another_members_win(harness):
    await harness.group(ADA, "/new")

    await harness.take(harness.message(BO, SECRET, FRUIT), harness.message(ADA, "/new", FRUIT))

    assert await endings(harness) == ["cracked", None]
    assert (await kinds_after_the_worker(harness, FRUIT))[-2:] == ["ended", "card"]


async def test_new_in_a_room_follows_a_rivals_win(harness):
    await race(harness)

    await harness.take(harness.message(BO, SECRET), harness.message(ADA, "/new"))

    assert await endings(harness) == ["cracked", None]
    assert (await kinds_after_the_worker(harness, BO))[-2:] == ["ended", "card"]


async def test_a_wrong_guess_ends_nothing_and_a_rivals_is_left_to_the_worker(harness):
    await race(harness)

    await harness.take(harness.message(BO, MISS), harness.message(ADA, NEAR), harness.message(ADA, "/new"))

    assert await endings(harness) == [None]
    scored = [guess.player_id for guess in await rows(harness.store, schema.guesses) if guess.scored_at]
    assert scored == [ADA]


async def test_a_command_does_not_wait_for_the_score_of_a_finished_daily(harness):
    await harness.private(ADA, "/daily")
    [daily] = await harness.games()

    await harness.private(ADA, daily.secret, "/share", "/new")

    replies = await harness.replies(ADA)
    assert "start=daily_" in replies[-2]
    assert not any(to_plain_text(texts_in("en").daily_paused()) in reply for reply in replies)
    assert (await kinds_after_the_worker(harness, ADA)).count("daily_done") == 1


@pytest.mark.parametrize("switch", ["/daily", "/start daily", "/join {code}", "{code}"])
@pytest.mark.parametrize("guess", [NEAR, SECRET])
async def test_the_board_that_takes_the_guesses_comes_last(harness, switch, guess):
    await harness.private(BO, "/invite", "/new")
    [room] = await rows(harness.store, schema.rooms, kind="link")
    await harness.private(ADA, "/new")
    solo = await harness.game(ADA)

    await harness.private(ADA, guess, switch.format(code=room.code))

    assert "result" in await kinds_after_the_worker(harness, ADA)
    last = (await harness.notices(ADA))[-1]
    assert (last.kind, last.game_id != solo.id) == ("card", True)


async def test_a_failure_to_score_early_leaves_the_guess_to_the_worker(harness, monkeypatch):
    await harness.private(ADA, "/new")
    batch = [harness.message(ADA, SECRET), harness.message(ADA, "/daily")]

    with monkeypatch.context() as patch:
        patch.setattr("codemojex.play.lifecycle.settlement.settle_all", lambda *_, **__: 1 / 0)
        await harness.take(*batch)

    assert await harness.outcomes(batch) == ["handled", "handled"]
    assert [guess.scored_at for guess in await rows(harness.store, schema.guesses)] == [None]
    assert (await kinds_after_the_worker(harness, ADA))[-1] == "ended"
