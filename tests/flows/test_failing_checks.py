"""Each check of `codemojex.testing` fails when it should, and a flow reads only what is true.

The leak scans have their own files. `test_pytest_plugin.py` has the checks that need a pytest run of their own.
"""

from __future__ import annotations

import logging
from unittest.mock import AsyncMock

import pytest
from sqlalchemy import update

from codemojex.local.telegram import CannotDo, account_methods
from codemojex.miniapp import serializers
from codemojex.store.schema import guesses
from codemojex.testing import queues, waiting
from tests.flows.dailies import TUESDAY_NOON, start_daily
from tests.support.waiting import until


async def fails_at_its_end(game, match: str) -> None:
    """Check that the fixture's final checks fail, and keep the fixture from repeating them."""
    with pytest.raises(AssertionError, match=match):
        await game.ends_well()
    game.ends_well = AsyncMock()


async def times_out(wait, match: str) -> None:
    """Check that a wait for the system fails, without letting its minute pass."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(waiting, "_TIMEOUT_S", 0)
        with pytest.raises(AssertionError, match=match):
            await wait()


async def playing(game):
    """Return Ada, who has an open solo game."""
    ada = await game.person("Ada")
    await ada.says("/new")
    return ada


# -- the end of a test -----------------------------------------------------------------------------


async def test_a_wrong_score_fails_the_audit(game):
    ada = await playing(game)
    await ada.guesses(ada.chat.secret[::-1])

    await game.app.store.transact(lambda tx: tx.execute(update(guesses).values(exact=1, misplaced=0)))

    await fails_at_its_end(game, "the audit found .*scored_wrongly")


@pytest.mark.parametrize(
    "level",
    [
        pytest.param(logging.ERROR, marks=pytest.mark.game(log_format="json"), id="JSON"),
        pytest.param(logging.CRITICAL, id="text"),
    ],
)
async def test_a_logged_error_fails_in_either_format(game, level):
    logging.getLogger("somewhere").warning("a warning is allowed")
    await game.ends_well()

    logging.getLogger("somewhere").log(level, "a part failed")

    await fails_at_its_end(game, "the log has errors")


@pytest.mark.game(miniapp=True)
async def test_a_stale_app_and_a_server_error_fail(game, monkeypatch):
    app = await (await game.person("Ada")).open_app()
    with pytest.raises(AssertionError, match="shows no game"):
        _ = app.board
    await app.new_game()
    with pytest.raises(AssertionError, match="shows no guess"):
        _ = app.last
    with pytest.raises(AssertionError, match="did not meet the condition"):
        await app.until(lambda: app.board.ending, within_s=0)

    monkeypatch.setattr(app, "_receive", lambda name, data: None)  # the stream's events get lost
    await app.client.guess(app.board.id, app.secret[::-1])
    await times_out(game.miniapps.catch_up, "Ada's app shows")
    await app.close()

    monkeypatch.setattr(serializers, "game", lambda *_: 1 / 0)
    await app.client.send("GET", f"api/games/{app.board.id}")
    with pytest.raises(AssertionError, match=r"API failed on .*GET api/games"):
        await game.miniapps.ends_well("")
    await fails_at_its_end(game, "the log has errors")


# -- waiting ---------------------------------------------------------------------------------------


async def test_a_wait_for_the_system_fails_and_names_the_unfinished_work(game):
    ada = await playing(game)

    async with queues.paused(game.app.settings):
        await ada.person.send(ada.chat.secret[::-1])
        await times_out(game.taken, "updates are pending")
        await game.taken()
        await times_out(game.rest, "a result or a message is pending")
    await game.rest()

    game.waits_for("a press that the bot never receives", ada)
    await times_out(game.ends_well, "a button press is unanswered")
    game.ends_well = AsyncMock()


async def test_looking_for_what_is_not_there_fails(game):
    group = await game.group("Fruit", "Ada")
    ada = group.ada

    for wait in (ada.sees("no such words", within_s=0), group.until_reacted("🎉", within_s=0)):
        with pytest.raises(AssertionError, match="Fruit did not see"):
            await wait
    for error, owner, name in [
        *((AssertionError, group, name) for name in ("played", "secret", "winner")),
        *((CannotDo, group, name) for name in ("app_link", "shared_link")),
        (AssertionError, ada, "said"),
    ]:
        with pytest.raises(error):
            getattr(owner, name)
    with pytest.raises(CannotDo, match="has a button"):
        await ada.presses("/nothing")
    with pytest.raises(AssertionError, match="no inline query"):
        await ada.sends_inline(None)
    with pytest.raises(RuntimeError, match="Mini App is off"):
        await ada.alone.open_app()
    assert not ada.saw("no such words")

    await ada.says("/new")
    assert "players.id" in await game.mentions(ada.id)
    await group.group.owner.delete(group.messages[-1])
    with pytest.raises(AssertionError, match="no board"):
        await group.board()


# -- pop-ups ---------------------------------------------------------------------------------------


async def test_a_press_returns_only_a_pop_up_that_the_player_sees(game, monkeypatch):
    ada = await playing(game)

    assert await ada.presses("🍎", expired=True) == ""
    game.telegram.fail_next("answerCallbackQuery", status=500)
    assert await ada.presses("🍌") == ""
    with monkeypatch.context() as patch:
        patch.setattr(account_methods, "_MAX_ANSWER_LENGTH", 3)
        assert await ada.presses("🍇") == ""
    assert "MESSAGE_TOO_LONG" in str(game.transcript)

    # The player sees these, although the bot cannot know.
    game.telegram.fail_after_delivery("answerCallbackQuery", status=504)
    assert "🍓" in await ada.presses("🍓")
    game.telegram.lose_answer("answerCallbackQuery")
    assert "🍒" in await ada.presses("🍒")
    game.telegram.fail_after_delivery("answerCallbackQuery", status=504)
    assert await ada.presses("🍍", expired=True) == ""

    assert game.answers() == game.presses()[3:5]


async def test_a_refused_answer_opens_no_link(game):
    group = await game.group("Fruit", "Ada")
    await group.ada.says("/daily")
    await group.ada.presses("/daily")
    assert group.ada.link

    await group.ada.presses("/daily", expired=True)

    assert group.ada.link == ""


# -- the state inside a hurry ----------------------------------------------------------------------


@pytest.mark.game(at=TUESDAY_NOON)
async def test_games_are_current_inside_a_hurry(game):
    group, bo = await game.group("Fruit", "Ada"), await start_daily(game, "Bo")

    async with game.hurry():
        await group.ada.says("/new")
        await game.taken()
        assert (group.played.open, group.winner) == (True, None)

        await group.ada.guesses(group.secret)
        await until(lambda: group.winner == "Ada")
        assert not game.games[-1].open

        await bo.guesses(bo.chat.secret)
        await until(lambda: bo.chat.winner == "Bo")
        await bo.says("/new")
        await until(lambda: bo.chat.played.kind == "private")
