"""Levels: the default for `/new`, replacing or queueing a game, and choosing options by button or by word."""

from __future__ import annotations

import pytest

from codemojex.local.play import CurrentGame
from codemojex.play.rooms.game_options import RequestedOptions
from tests.support.wording import has_message, level_name, message_text, option_name

pytestmark = pytest.mark.game(usual="", secret=None, dice=3)


def describe(played) -> tuple[str, str, int]:
    """Return a game's level, mode and code length."""
    return played.level, played.mode, len(played.secret)


async def test_new_defaults_to_the_first_level_and_then_to_the_level_played_last(game):
    ada = await game.person("Ada")

    await ada.says("/new")
    first = ada.chat.played
    await ada.guesses(first.secret[1] + first.secret[0] + first.secret[2:], first.secret)
    await ada.says("/new normal")
    lost = ada.chat.played
    await ada.guesses(lost.secret[1:] + lost.secret[0])
    await ada.says("/giveup yes", "/new")

    assert describe(first) == ("first", "pegs", 4)
    assert ada.saw("🟢2 🔶2")
    assert ada.saw(message_text("ended-you-won", n=2))
    assert describe(ada.chat.played) == ("normal", "pegs", 6)

    # The terminal's key letters match the level of the next game.
    await ada.says("/giveup")
    assert len((await CurrentGame.load(game.app, ada.person, RequestedOptions())).keys()) == 8


async def test_a_group_and_its_members_remember_their_levels_separately(game):
    group = await game.group("Fruit", "Ada")

    await group.ada.says("/new")
    await group.ada.guesses(group.secret)
    await group.ada.presses(message_text("step-level-up", level=level_name("easy")))
    await group.ada.guesses(group.secret)
    await group.ada.says("/again")
    await group.ada.alone.says("/new")

    assert [played.level for played in group.games] == ["first", "easy", "easy"]
    assert describe(group.ada.alone.chat.played) == ("first", "pegs", 4)


async def test_a_solo_player_can_replace_their_open_game(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.guesses(ada.chat.secret[1:] + ada.chat.secret[0])

    await ada.says("/new easy animals")
    refused = ada.last
    await ada.presses(message_text("button-instead"))

    assert message_text("refused-game-running-alone") in refused
    assert refused not in ada.chat.texts
    before, now = ada.chat.games
    assert (before.closed_reason, now.open) == ("gave_up", True)
    assert (describe(now), now.theme) == (("easy", "pegs", 5), "animals")

    # She wins, plays again, and picks a harder level before guessing.
    await ada.guesses(now.secret)
    await ada.says("/new")
    await ada.presses(message_text("step-level-up", level=level_name("normal")))

    # A game without guesses is replaced without confirmation.
    assert [each.closed_reason for each in ada.chat.games][2:] == ["replaced", None]
    assert ada.chat.played.level == "normal"


async def test_a_group_member_can_queue_the_next_game_but_not_replace_the_open_one(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new")

    await group.bo.says("/new hard")
    offered = group.buttons
    await group.bo.says("/new instead hard")
    await group.bo.presses(message_text("button-next"))
    during = [played.level for played in group.games]
    await group.ada.guesses(group.secret)
    await game.pass_time(seconds=61)

    assert offered == [message_text("step-board"), message_text("button-next")]
    assert during == ["first"]
    assert group.saw(message_text("new-next", level=option_name("hard")))
    assert [played.level for played in group.games] == ["first", "hard"]


async def test_levels_and_modes_are_chosen_with_buttons(game):
    ada = await game.person("Ada")

    await ada.says("/new ?")
    levels, first_buttons = ada.last, ada.chat.buttons
    await ada.presses(message_text("card-more"))
    offered = "".join(ada.chat.buttons)
    await ada.presses(message_text("level-mode", mode=message_text("mode-classic")))
    await ada.presses(option_name("hard"))

    assert message_text("level", name=option_name("first"), places=4, size=6) in levels
    assert first_buttons[5:] == [message_text("card-more")]
    assert message_text("mode-blind") in offered
    assert ada.saw(message_text("new-classic"))
    assert describe(ada.chat.played) == ("hard", "classic", 6)


@pytest.mark.parametrize("commands", [["/settings mode blind", "/new hard"], ["/new hard blind"]])
async def test_a_solo_blind_game_reveals_its_scores_at_the_end(game, commands):
    ada = await game.person("Ada")
    await ada.says(*commands)
    first, second, *rest = secret = ada.chat.played.secret

    await ada.guesses("".join([second, first, *rest]))
    before = "\n".join(ada.chat.texts)
    await ada.guesses("".join(secret))
    await ada.says("/stats")

    assert not any(word in before for word in ("560", "🟢4"))
    assert not any(has_message(before, key) for key in ("card-pegs", "board-pegs"))
    assert ada.saw("560")
    assert has_message(ada.last, "stats-totals", games=1, cracks=1, points=600)
    assert ada.chat.played.mode == "blind"


async def test_new_accepts_options_in_the_players_language(game):
    ira = await game.person("Ира", language="ru")

    await ira.says("/new легкий очки звери 15")
    played = ira.chat.played
    await ira.says("/giveup yes", "/new шахматы")

    assert (describe(played), played.theme) == (("easy", "classic", 5), "animals")
    assert played.closes_at is not None
    assert "первый, лёгкий, обычный, сложный или эксперт" in ira.last


@pytest.mark.game(secret="🍎🍌🍇🍓🍒")
async def test_fixed_secret_determines_the_level(game):
    ada = await game.person("Ada")

    await ada.says("/new")

    assert (ada.chat.secret, ada.chat.played.level) == ("🍎🍌🍇🍓🍒", "easy")
