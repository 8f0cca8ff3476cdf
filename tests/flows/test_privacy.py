"""The /privacy command: describing, exporting and deleting a player's data."""

from __future__ import annotations

import itertools
import json
from datetime import UTC, datetime

import pytest
from sqlalchemy import select

from codemojex.play.daily.contests import entrants_of
from codemojex.store import schema
from codemojex.texts.steps import PLAY_AND_JOIN_COMMAND
from tests.flows.steps import KEPT_AFTER_FORGET, create_room
from tests.support.wording import message_text, saw_message

NEAR = "🍌🍎🍇🍓🍒🍍"  # 560
FAR = "🍍🍒🍓🍇🍌🍎"  # 240


async def test_privacy_describes_the_stored_data(game):
    ada = await game.person("Ada")

    await ada.says("/privacy")

    assert message_text("privacy") in ada.last


async def test_the_privacy_page_has_buttons_that_export_and_ask_before_deleting(game):
    ada = await game.person("Ada")
    await ada.says("/start", "/privacy")

    await ada.presses("/privacy export")
    assert json.loads(game.document(ada.chat.messages[-1]))

    await ada.says("/privacy")
    await ada.presses("/privacy forget")
    assert ada.last == message_text("privacy-ask")
    assert "players.id" in await game.mentions(ada.id)


async def test_export_sends_a_file_with_the_players_data_but_no_open_secret(game):
    ada = await game.person("Ada", username="lovelace")
    await ada.says("/new")
    await ada.guesses(NEAR)

    await ada.says("/privacy export")

    assert ada.saw(message_text("privacy-begun-export"))
    stored = json.loads(game.document(ada.chat.messages[-1]))
    text = json.dumps(stored, ensure_ascii=False)
    for known in (str(ada.id), "Ada", "lovelace", NEAR):
        assert known in text
    assert ada.chat.secret not in text
    assert ada.chat.played.nonce not in text


async def test_an_export_is_sent_again_after_a_flood_wait_with_status_400(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    game.telegram.fail_next(
        "sendDocument", status=400, description="Bad Request: too Many Requests: retry after 1"
    )

    await ada.says("/privacy export")

    assert [each.status for each in game.telegram.requests if each.method == "sendDocument"] == [400, 200]
    assert json.loads(game.document(ada.chat.messages[-1]))


async def test_forget_asks_for_confirmation(game):
    ada = await game.person("Ada")
    await ada.says("/new")

    await ada.says("/privacy forget")
    asked = ada.last
    await ada.presses(message_text("privacy-button-keep"))

    assert message_text("privacy-ask") in asked
    assert ada.chat.played.open


async def test_forget_anonymizes_a_players_group_guesses(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new")
    await group.bo.guesses(NEAR)
    await group.ada.guesses(FAR)
    bo = group.bo.alone

    await bo.says("/privacy forget yes")

    assert message_text("privacy-forgotten") in bo.last
    assert [each.symbols for each in await group.guessed()] == [NEAR, FAR]
    assert bo.id not in {each.player_id for each in await group.guessed()}
    await group.ada.says("/board")
    assert "560" in await group.board()
    assert "Bo" not in await group.board()
    assert set(await game.mentions(bo.id)) <= KEPT_AFTER_FORGET


async def test_the_forget_button_ends_the_open_solo_game_and_deletes_the_data(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.guesses(NEAR)
    await ada.says("/privacy forget")

    await ada.presses(message_text("privacy-button-forget"))

    assert not game.games[0].open
    assert set(await game.mentions(ada.id)) <= KEPT_AFTER_FORGET


async def test_a_forgotten_player_starts_over_with_empty_stats(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.guesses(ada.chat.secret)
    await ada.says("/privacy forget yes")

    await ada.says("/stats")
    stats = ada.last
    await ada.says("/new")
    await ada.guesses(NEAR)

    assert message_text("stats-none") in stats
    assert "560/600" in ada.last


@pytest.mark.game(at=datetime(2026, 12, 1, 12, tzinfo=UTC))
async def test_forget_does_not_reset_the_guesses_or_hints_of_the_daily(game):
    ada = await game.person("Ada")
    await ada.says("/daily", "/hint", "/hint")
    [played] = game.games
    wrong = itertools.islice(itertools.permutations(played.keyboard[:5]), 11)
    await ada.guesses(*[guess for guess in wrong if "".join(guess) != played.secret][:10])

    await ada.says("/privacy forget yes", "/daily")

    assert message_text("daily-missed") in ada.last
    assert "👥" not in ada.last  # her deleted day has no rank
    await ada.guesses(played.secret)
    await ada.says("/hint")
    assert len(await game.guesses_of(played)) == 10
    assert not saw_message(ada, "daily-cracked")


async def test_forget_does_not_reset_the_guess_count_of_a_group_game(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new")
    await group.bo.guesses(FAR, NEAR)
    await group.bo.says("/hint")

    await group.bo.alone.says("/privacy forget yes")
    await group.bo.guesses(group.secret)

    assert "Bo" in group.last
    assert [each.number for each in await group.guessed()] == [1, 2, 3]
    assert len({each.player_id for each in await group.guessed()}) == 1


def shown(chat, words):
    """Return the present text of each message in a chat that has these words."""
    return [message.text for message in chat.messages if words in message.text]


async def test_forget_redraws_the_board_and_the_vote_of_an_open_group_game(game):
    group = await game.group("Fruit", "Ada", "Zebediah", "Cy")
    await group.ada.says("/new")
    for player in (group.ada, group.cy, group["Zebediah"]):
        await player.guesses(NEAR)
    await group.ada.says("/board")
    await group["Zebediah"].says("/giveup")
    board, vote = group.messages[-2:]
    assert "Zebediah" in board.text
    assert "Zebediah" in vote.text

    await group["Zebediah"].alone.says("/privacy forget yes")

    texts = {message.message_id: message.text for message in group.messages}
    assert "Ada" in texts[board.message_id]
    assert "Zebediah" not in texts[board.message_id]
    assert texts[vote.message_id] == "Nobody is voting to give up now."


async def test_forget_leaves_the_later_vote_of_another_player(game):
    group = await game.group("Fruit", "Ada", "Bo", "Cy", "Di")
    await group.ada.says("/new")
    for player in (group.ada, group.bo, group.cy, group.di):
        await player.guesses(NEAR)
    await group.bo.says("/giveup")
    await group.ada.says("/giveup")

    await group.bo.alone.says("/privacy forget yes")

    [vote] = shown(group, "wants to give up")
    assert "Ada" in vote


async def test_forget_redraws_the_cards_and_the_vote_in_a_friends_room(game):
    await create_room(game, "Zebediah", "Cy")
    ada, zebediah, cy = [await game.person(name) for name in ("Ada", "Zebediah", "Cy")]
    await ada.says("/new")
    for player in (ada, cy, zebediah):
        await player.guesses(NEAR)
    await zebediah.says("/giveup")
    before = len(shown(ada.chat, "Zebediah"))

    await zebediah.says("/privacy forget yes")

    assert shown(ada.chat, "to give up") == ["Nobody is voting to give up now."]
    assert len(shown(ada.chat, "Zebediah")) == before - 2


async def test_keep_my_data_does_not_deny_an_earlier_deletion(game):
    ada = await game.person("Ada")
    await ada.says("/start", "/privacy forget", "/privacy forget")
    first_prompt, second_prompt = ada.chat.messages[-2:]
    keep = message_text("privacy-button-keep")
    await ada.says("/privacy forget yes")

    await ada.person.press(first_prompt, keep)
    await game.rest()
    assert ada.chat.messages[-1].text == message_text("refused-forgotten")

    await game.pass_time(minutes=1)
    await ada.says("/start")
    await ada.person.press(second_prompt, keep)
    await game.rest()
    assert ada.chat.messages[-1].text == message_text("privacy-kept-new")


@pytest.mark.game(at=datetime(2026, 12, 1, 12, tzinfo=UTC))
@pytest.mark.parametrize(("cracks", "result"), [(True, 1), (False, 0)])
async def test_a_post_shows_the_result_of_a_player_who_returns_to_a_finished_daily(game, cracks, result):
    group = await game.group("Fruit", "Ada")
    ada = group.ada.alone
    await ada.says("/daily")
    [played] = game.games
    codes = map("".join, itertools.permutations(played.keyboard, len(played.secret)))
    wrong = itertools.islice((code for code in codes if code != played.secret), 10)
    await ada.guesses(*([played.secret] if cracks else wrong))
    await ada.says("/privacy forget yes")

    await group.ada.says("/daily")
    await group.ada.presses(PLAY_AND_JOIN_COMMAND)

    [post] = shown(group, "Ada")
    assert "guessing" not in post
    room_id = await game.app.store.read(lambda tx: tx.scalar(select(schema.contests.c.room_id)))
    [entrant] = await game.app.store.read(lambda tx: entrants_of(tx, room_id, played.id, "2026-12-01"))
    assert entrant.guesses == result
