"""Sharing: results that reveal no symbols, challenges on the same code, and inline mode."""

from __future__ import annotations

from urllib.parse import parse_qs, urlsplit

import pytest

from codemojex.testing.leaks import LeakScan
from tests.support.wording import message_text, saw_message

NEAR = "🍌🍎🍇🍓🍒🍍"


@pytest.mark.game(secret=None, dice=7)
async def test_a_challenge_uses_the_same_code_and_both_players_get_the_outcome(game):
    """The friend cannot learn the code early from the challenge, /verify, /board or an export."""

    ada, bo = await game.person("Ada"), await game.person("Bo", language="ru")
    scan = LeakScan(game)
    await ada.says("/new pegs")
    first = ada.chat.played
    one, other, *rest = first.secret
    await ada.guesses([other, one, *rest], first.secret)

    await ada.says("/share")
    challenge = ada.last
    await bo.starts(ada.chat.shared_link)
    second = bo.chat.played
    for asked in ("/verify", "/board", "/rules", "/privacy export", "/coach yes"):
        await bo.says(asked)
    await ada.says("/verify")
    assert await scan.look() == []
    await bo.guesses(second.secret)

    assert not set(challenge) & set(first.keyboard)
    assert f"\n{'🟢' * len(rest)}🔶🔶\n" in challenge
    for same in ("secret", "nonce", "commitment", "level", "mode", "theme", "keyboard"):
        assert getattr(second, same) == getattr(first, same)
    assert "Ada" in bo.chat.texts[0]
    assert bo.saw("В игре с друзьями – без советов")
    assert "Ada позади" in bo.last
    assert ada.last.splitlines()[:3] == [
        message_text("duel-lost", name="Bo"),
        message_text("duel-you", result=message_text("score-guesses", n=2)),
        message_text("duel-other", name="Bo", result=message_text("score-guesses", n=1)),
    ]


async def test_a_challenge_is_refused_for_a_known_code_and_waits_for_an_open_game(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/new")
    await ada.guesses(ada.chat.secret)
    await ada.says("/share")
    link = ada.chat.shared_link

    await ada.starts(link)
    assert message_text("refused-code-known") in ada.last
    await bo.says("/new")
    await bo.starts(link)
    assert bo.saw(message_text("challenge-waits"))
    await bo.says("/giveup yes")
    await bo.presses(message_text("challenge-again"))
    assert bo.chat.played.commitment == ada.chat.played.commitment
    await bo.guesses(bo.chat.secret)
    await bo.says("/share")
    await ada.starts(bo.chat.shared_link)
    assert message_text("refused-code-known") in ada.last
    await ada.starts("c_NOSUCH")
    assert message_text("refused-no-such-challenge") in ada.last


async def test_the_challenges_of_a_forgotten_player_are_withdrawn(game):
    ada, bo, cy = [await game.person(name) for name in ("Ada", "Bo", "Cy")]
    await ada.says("/new")
    await ada.guesses(ada.chat.secret)
    await ada.says("/share")
    link = ada.chat.shared_link
    await bo.starts(link)

    await ada.says("/privacy forget", "/privacy forget yes")

    await cy.starts(link)
    assert message_text("refused-no-such-challenge") in cy.last
    await bo.guesses(bo.chat.secret)
    assert not saw_message(bo, "duel-won")


async def test_a_result_can_be_shared_as_marks_words_or_a_picture(game):
    """The picture is captioned with the words, and uploaded only once."""
    pytest.importorskip("PIL")
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.guesses(NEAR, ada.chat.secret)

    await ada.says("/share")
    (send, *_), _ = ada.chat.messages[-1].keyboard
    assert ada.chat.buttons == [message_text("share-send"), message_text("share-picture")]
    await ada.says("/share words")
    words = ada.last
    await ada.presses(message_text("share-picture"))
    await ada.says("/share picture")

    asked = parse_qs(urlsplit(send["url"]).query)
    assert "🟢" in asked["text"][0]
    assert "start=c_" in asked["url"][0]
    assert message_text("share-cracked", n=2) in words
    first, again = ada.chat.messages[-2:]
    assert first.text == words
    assert [button["text"] for row in first.keyboard for button in row] == [message_text("share-send")]
    assert again.file_id == first.file_id
    assert game.document(first).startswith(b"\x89PNG")
    uploads = [each for each in game.telegram.requests if each.method == "sendPhoto"]
    assert ["<file" in str(each.params["photo"]) for each in uploads] == [True, False]


async def test_inline_mode_offers_the_last_game_the_daily_result_and_todays_puzzle(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    group = await game.group("Fruit", "Ada", "Bo")
    assert [each.id for each in await bo.asks_inline()] == ["puzzle"]
    await ada.says("/new")
    await ada.guesses(ada.chat.secret)
    await ada.says("/daily")

    before = [each.id for each in await group.ada.asks_inline()]
    puzzle = ada.chat.played
    await ada.guesses(puzzle.secret)
    await game.pass_time(seconds=2)
    offers = {each.id: each for each in await group.ada.asks_inline()}
    sent = [await group.ada.sends_inline(offer) for offer in offers.values()]

    assert before == ["game", "puzzle"]
    assert list(offers) == ["game", "daily", "puzzle"]
    symbols = set(puzzle.keyboard + ada.chat.games[0].keyboard) - {"🔥"}  # the streak icon
    assert not any(set(message.text) & symbols for message in sent)
    assert len(group.texts) == 1  # only the greeting: the bot does not answer inline messages
    await bo.starts(sent[0].keyboard[0][0]["url"])
    assert bo.chat.played.commitment == ada.chat.games[0].commitment


async def test_an_old_daily_is_not_shared_as_a_challenge_for_today(game):
    ada = await game.person("Ada")
    await ada.says("/daily")
    await ada.guesses(ada.chat.secret)
    await ada.says("/share")
    assert message_text("share-daily-compare") in ada.last

    await game.pass_time(days=1)
    await ada.says("/share")

    assert message_text("share-daily-compare") not in ada.last
    assert message_text("share-daily-past") in ada.last
