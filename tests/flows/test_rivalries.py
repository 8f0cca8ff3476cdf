"""Challenges and rematches: the running score, the statistics, and what forgetting and retention do to them."""

from __future__ import annotations

import json
from datetime import timedelta
from urllib.parse import parse_qs, urlsplit

import pytest

from codemojex.game.duels import DuelScore
from codemojex.play.views import stats
from codemojex.testing.leaks import LeakScan
from codemojex.texts import texts_in
from codemojex.texts.markup import to_plain_text
from codemojex.upkeep.queries import retention
from tests.flows.steps import KEPT_AFTER_FORGET, buttons, crack
from tests.support.wording import message_text

pytestmark = pytest.mark.game(secret=None, dice=7, usual="")

TEXTS = texts_in("en")


async def press(player, start):
    """Press the newest button whose command starts with ``start``."""
    found = [
        data
        for message in player.chat.messages
        for row in message.keyboard
        for button in row
        if (data := button.get("callback_data", "")).startswith(start)
    ]
    await player.presses(found[-1])


async def challenge_link(player):
    """Share the last game, and return the ``/start`` payload that Send passes to a friend."""
    await press(player, "/share")
    [link] = parse_qs(urlsplit(buttons(player)[0]).query)["url"]
    return link.partition("start=")[2]


async def duel(game, first=2, second=1):
    """Ada cracks a code in ``first`` guesses, and Bo answers her challenge in ``second``."""
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/new")
    await crack(ada, first)
    await bo.starts(await challenge_link(ada))
    await crack(bo, second)
    return ada, bo


async def stats_of(game, player):
    return await game.app.store.read(lambda tx: stats.stats(tx, player.id, "2000-01-01"))


@pytest.mark.thorough
async def test_new_player_gets_from_a_challenge_link_to_a_rematch_using_only_buttons(game):
    # Bo has never used the bot.
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.starts()
    await press(ada, "/start")
    await crack(ada, 2, by_buttons=True)

    await bo.starts(await challenge_link(ada))
    await crack(bo, 1, by_buttons=True)

    assert bo.last.splitlines()[-1] == message_text("duel-score", won=1, lost=0, name="Ada")
    assert ada.last.splitlines()[-1] == message_text("duel-score", won=0, lost=1, name="Bo")
    assert (
        buttons(ada)
        == buttons(bo)
        == [f"/rematch {bo.chat.played.id}", f"/friends rival {bo.chat.played.id}"]
    )

    # Ada plays a new code first, and Bo accepts it.
    await press(ada, "/rematch")
    await crack(ada, 1, by_buttons=True)
    await bo.presses(message_text("rematch-accept"))
    assert not any(message_text("rematch-offered", name="Ada") in text for text in bo.chat.texts)
    await crack(bo, 2, by_buttons=True)

    assert ada.chat.games[0].commitment != ada.chat.played.commitment == bo.chat.played.commitment
    assert ada.last.splitlines()[-1] == message_text("duel-score", won=1, lost=1, name="Bo")
    assert any(text.startswith(message_text("duel-lost", name="Bo")) for text in ada.chat.texts)


async def test_challenges_count_in_both_players_stats_and_in_the_history(game):
    ada, bo = await duel(game)

    theirs, mine = await stats_of(game, ada), await stats_of(game, bo)
    await bo.says("/stats")
    summary = bo.last
    await press(bo, "/rivals")
    rivals = buttons(bo)
    await bo.says("/stats games")

    assert (theirs.duels, mine.duels) == (DuelScore(lost=1), DuelScore(won=1))
    assert (mine.games, mine.cracked, mine.rated, mine.rating) == (1, 1, 0, None)
    assert message_text("stats-duels", won=1, lost=0) in summary
    assert rivals == [f"/rematch {bo.chat.played.id}", "/stats"]
    assert message_text("played-challenge") in bo.last


async def test_hint_counts_as_a_guess_and_giving_up_without_guessing_loses_the_duel(game):
    ada, bo = await duel(game, 1, 1)
    await press(ada, "/rematch")
    await crack(ada, 2)

    await press(bo, "/rematch")
    await bo.says("/hint")
    await crack(bo, 1)
    await press(ada, "/rematch")
    await crack(ada, 3)
    await press(bo, "/rematch")
    await bo.says("/giveup yes")

    assert (await stats_of(game, ada)).duels == DuelScore(won=1, drawn=2)
    assert (await stats_of(game, bo)).duels == DuelScore(lost=1, drawn=2)


async def test_a_player_can_send_only_one_rematch_until_the_rival_answers(game):
    ada, bo = await duel(game)
    command, scan = buttons(ada)[0], LeakScan(game)

    # Ada presses twice, asks the coach, finishes, and presses again.
    await ada.presses(command)
    await ada.presses(command)
    await ada.says("/coach yes")
    refused = ada.last
    await crack(ada)
    await ada.presses(command)

    assert refused == message_text("refused-not-coached-link")
    assert len(ada.chat.games) == 2
    assert ada.last == message_text("rematch-pending", name="Bo")

    # Bo's button from the first round accepts the pending rematch.
    await bo.presses(command)

    assert bo.chat.played.commitment == ada.chat.played.commitment
    assert await scan.look() == []


async def test_rematches_started_at_the_same_time_are_both_played(game):
    ada, bo = await duel(game)
    for player in (ada, bo):
        await press(player, "/rematch")
    for player in (ada, bo):
        await crack(player, 2)

    for player in (ada, bo):
        await press(player, "/rematch")
        await crack(player, 1)

    assert (await stats_of(game, ada)).duels == DuelScore(won=1, lost=2)


async def test_rematch_waits_for_the_open_game_and_is_not_sent_if_given_up_without_a_guess(game):
    ada, bo = await duel(game)
    await ada.says("/new")
    messages = len(bo.chat.messages)

    await press(ada, "/rematch")
    waiting = len(ada.chat.games)
    await crack(ada)
    await ada.presses(message_text("challenge-again"))
    await ada.says("/giveup yes")

    assert (waiting, len(ada.chat.games)) == (2, 3)
    assert len(bo.chat.messages) == messages


async def test_only_the_two_rivals_can_ask_for_a_rematch(game):
    ada, bo = await duel(game)
    cy = await game.person("Cy")

    for player, game_id in ((cy, bo.chat.played.id), (ada, ada.chat.played.id), (ada, 10**17)):
        await player.says(f"/rematch {game_id}")
        assert player.last == message_text("refused-no-such-challenge")

    assert len(game.games) == 2


async def test_forgotten_rival_keeps_counting_in_duel_stats_but_is_unnamed_and_not_notified(game):
    ada, bo = await duel(game)
    await press(ada, "/rematch")

    await bo.says("/privacy forget", "/privacy forget yes")
    messages = len(bo.chat.messages)
    await crack(ada)
    await ada.says("/rivals")

    assert len(bo.chat.messages) == messages
    assert set(await game.mentions(bo.id)) <= KEPT_AFTER_FORGET
    assert message_text("rivals-none") in ada.last
    assert (await stats_of(game, ada)).duels == DuelScore(lost=1)


async def test_rematch_is_exported_and_retention_preserves_the_duel_score(game):
    # An unanswered rematch, followed by another game.
    ada, bo = await duel(game)
    await press(ada, "/rematch")
    await crack(ada)
    await ada.says("/new")
    await crack(ada)
    await ada.says("/privacy export")
    exported = json.loads(game.document(ada.chat.messages[-1]))
    before = await stats_of(game, ada)

    cutoff = ada.chat.played.opened_at + timedelta(days=100)
    folded = await game.app.store.transact(lambda tx: retention.fold_games(tx, cutoff, 10))

    assert [each["rematch_of"] for each in exported["games"]] == [None, bo.chat.played.id, None]
    assert folded.deleted == 1
    assert await stats_of(game, ada) == before


def test_a_duel_notice_of_the_previous_release_renders_with_a_rematch_button():
    data = {"name": "Bo", "id": 5, "mine": {"cracked": True, "guesses": 3}}
    data["theirs"] = {"cracked": False, "guesses": 10}

    assert to_plain_text(TEXTS.notice("duel", data)).startswith(message_text("duel-won", name="Bo"))
    button = TEXTS.buttons("duel", data, 7)["inline_keyboard"][0][0]
    assert button["callback_data"] == "/rematch 7"


@pytest.mark.parametrize(("guesses", "has_trophy"), [(2, True), (3, False)])
async def test_cracking_the_code_of_a_lost_duel_gets_no_trophy_and_no_confetti(game, guesses, has_trophy):
    _, bo = await duel(game, first=2, second=guesses)

    assert bo.saw(message_text("ended-you-won" if has_trophy else "ended-you-cracked", n=guesses))
    assert any("🏆" in text for text in bo.chat.texts) is has_trophy
    assert any("effect_id" in message.raw for message in bo.chat.messages) is has_trophy


@pytest.mark.parametrize(("guesses", "has_trophy"), [(1, True), (2, True), (3, False)])
async def test_the_board_of_a_lost_duel_shows_no_trophy(game, guesses, has_trophy):
    _, bo = await duel(game, 2, guesses)

    await bo.says("/board")

    assert (message_text("board-winner") in bo.last) is has_trophy
