"""Pins and hints, and what hints cost."""

from __future__ import annotations

import pytest

from codemojex.store import schema
from tests.support.statements import rows
from tests.support.wording import has_message, message_text, saw_message

NEAR = "🍌🍎🍇🍓🍒🍍"  # 560


async def test_pins_fill_their_positions(game):
    ada = await game.person("Ada")
    await ada.says("/new", "/pin 1 🍎", "/pin 3 🍇")

    # Four symbols fill the unpinned positions. Of six symbols, the pins override two.
    await ada.guesses("🍌🍓🍒🍋")
    await ada.guesses("🥝🍌🍑🍓🍒🍍")

    assert [each.symbols for each in await ada.chat.guessed()] == ["🍎🍌🍇🍓🍒🍋", "🍎🍌🍇🍓🍒🍍"]
    assert ada.saw("🍎🍌🍇🍓🍒🍋")
    assert ada.chat.winner == "Ada"


async def test_a_guess_that_repeats_a_pinned_symbol_is_refused(game):
    ada = await game.person("Ada")
    await ada.says("/new", "/pin 1 🍎")

    await ada.guesses("🍎🍇🍓🍒🍍")

    assert has_message(ada.last, "refused-repeated")
    assert await ada.chat.guessed() == []


@pytest.mark.parametrize(
    ("command", "expected"),
    [("/pin 7 🍌", "1"), ("/pin 0 🍌", "1"), ("/pin 3 🥦", "🥦"), ("/pin 4 🍎", "🍎"), ("/pin x", "x")],
)
async def test_pin_refuses_an_invalid_position_or_symbol(game, command, expected):
    ada = await game.person("Ada")
    await ada.says("/new", "/pin 3 🍎")

    await ada.says(command)
    await ada.guesses("🍌🍇🍓🍒🍍")

    # Only the first pin took effect.
    assert [each.symbols for each in await ada.chat.guessed()] == ["🍌🍇🍎🍓🍒🍍"]
    assert ada.saw(expected)


async def test_unpin_clears_one_position_or_all(game):
    ada = await game.person("Ada")
    await ada.says("/new", "/pin 1 🍎", "/pin 2 🍌", "/pin 3 🍇")

    await ada.says("/unpin 2")
    await ada.guesses("🍓🍒🍍🍋")
    await ada.says("/unpin")
    await ada.guesses(NEAR)

    assert [each.symbols for each in await ada.chat.guessed()] == ["🍎🍓🍇🍒🍍🍋", NEAR]


@pytest.mark.game(secret="🍎🍌🍇🍓", usual="")
async def test_pinning_and_unpinning_leave_the_tapped_emojis_in_their_spots(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    for symbol in "🍎🍌🍇":
        await ada.presses(symbol)

    for command, slots in (
        ("/pin 1 🍎", "🍎🍌🍇⬜"),
        ("/pin 4 🍌", "🍎⬜🍇🍌"),
        ("/pin 1 🍒", "🍒⬜🍇🍌"),
        ("/unpin 1", "⬜⬜🍇🍌"),
        ("/unpin", "⬜⬜🍇⬜"),
        ("/pin 3 🍓", "⬜⬜🍓⬜"),
        ("/unpin", "⬜⬜⬜⬜"),
    ):
        await ada.says(command, "/board")
        assert has_message(ada.last, "composer", slots=slots), command


@pytest.mark.game(secret="🍎🍌🍇🍓", usual="")
async def test_a_pin_that_displaces_a_hint_leaves_the_tapped_emojis_in_their_spots(game):
    ada = await game.person("Ada")
    await ada.says("/new", "/hint")
    await ada.presses("🍌")

    await ada.says("/pin 4 🍎", "/board")
    assert has_message(ada.last, "composer", slots="⬜🍌⬜🍎")
    await ada.says("/unpin")
    await ada.composes("🍇🍓")

    assert ada.chat.winner == "Ada"


async def test_pins_end_with_the_game(game):
    ada = await game.person("Ada")
    await ada.says("/new", "/pin 1 🍋", "/giveup yes", "/new")

    await ada.guesses(ada.chat.secret)

    assert ada.chat.winner == "Ada"


async def test_two_hints_reveal_two_symbols_of_the_secret_and_cost_sixty_points_each(game):
    """A hint names one symbol of the secret. Each of the two hints costs 60 points of the final best."""
    ada = await game.person("Ada")
    await ada.says("/new 15")

    hinted = []
    for _ in range(2):
        await ada.says("/hint")
        assert "60" in ada.last
        hinted += [symbol for symbol in ada.chat.secret if symbol in ada.last]
    await ada.says("/hint")
    refused = ada.last
    await ada.guesses(NEAR)
    await game.pass_time(minutes=15)

    assert len(set(hinted)) == len(hinted) == 2
    assert not has_message(refused, "hint")
    assert [(each.points, each.hints) for each in await game.finishes(ada.chat.played)] == [(440, 2)]


async def test_a_correct_guess_wins_despite_hint_costs(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new")
    await group.bo.alone.starts()

    await group.bo.says("/hint", "/hint")
    await group.ada.guesses(NEAR)
    await group.bo.guesses(group.secret)

    assert group.winner == "Bo"
    assert {each.name: each.points for each in await game.finishes(group.played)} == {"Ada": 560, "Bo": 480}


async def test_a_group_hint_is_sent_to_the_private_chat(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new")

    # Ada has started the bot, but Bo has not.
    await group.bo.says("/hint")
    unknown = group.last
    await group.ada.alone.starts()
    await group.ada.says("/hint")

    assert has_message(unknown, "hint-start-first")
    assert has_message(group.ada.alone.last, "hint")
    assert not saw_message(group, "hint")
    await group.ada.says("/giveup")
    assert {each.name: each.hints for each in await game.finishes(group.played)}.get("Bo", 0) == 0


async def test_a_player_who_blocked_the_bot_is_not_charged_for_a_hint(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.bo.alone.starts()
    await group.ada.says("/new")
    await group.bo.alone.blocks()

    await group.bo.guesses(NEAR)
    await group.bo.says("/hint")
    blocked = group.last
    await group.bo.alone.unblocks()
    await group.bo.says("/hint")

    assert has_message(blocked, "hint-start-first")
    assert has_message(group.bo.alone.last, "hint")
    await group.bo.says("/giveup")
    assert {each.name: each.hints for each in await game.finishes(group.played)} == {"Bo": 1}


async def test_a_player_without_points_is_unranked(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.guesses("🥝🍑🍋🍉🍈🍐")

    await ada.says("/hint", "/giveup yes")

    assert [(each.points, each.rank) for each in await game.finishes(ada.chat.played)] == [(0, None)]


@pytest.mark.game(secret="🍎🍌🍇🍓", usual="")
async def test_a_hint_names_a_spot_and_stays_on_the_board(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.guesses("🍌🍎🍓🍇")  # all four emojis are in the code, and all are misplaced

    await ada.presses(message_text("card-hint"))

    assert has_message(ada.last, "hint", symbol="🍎", position=1)
    assert has_message(ada.last, "hint-cost-guess")
    assert has_message(ada.chat.texts[-2], "card-hint-spot", symbol="🍎", position=1)
    await ada.guesses("🍎🍓🍌🍇")
    assert has_message(ada.last, "card-hint-spot", symbol="🍎", position=1)


@pytest.mark.game(secret="🍎🍌🍇🍓", usual="")
async def test_a_hint_corrects_the_last_guess_once_the_results_prove_the_code(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.guesses("🍌🍎🍇🍓", "🍎🍌🍓🍇", "🍎🍇🍌🍓", "🍎🍌🍇🍒")

    await ada.says("/hint")

    assert has_message(ada.last, "hint", symbol="🍓", position=4)
    await ada.guesses(ada.chat.secret)
    assert [each.hints for each in await game.finishes(ada.chat.played)] == [1]
    assert has_message(ada.last, "ended-par", n=5)  # five guesses and a hint are over par


@pytest.mark.game(secret="🍎🍌🍇🍓", usual="")
async def test_a_hint_fills_its_spot_in_the_draft_but_leaves_a_typed_guess_alone(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    for symbol in "🍒🍎🍇":
        await ada.presses(symbol)

    await ada.presses("/hint")
    assert saw_message(ada, "composer", slots="🍎⬜🍇⬜")
    await ada.composes("🍓🍌")
    await ada.guesses("🍌🍎🍇🍓")
    assert has_message(ada.last, "composer", slots="🍎⬜⬜⬜")
    await ada.composes("🍌🍇🍓")

    assert [each.symbols for each in await ada.chat.guessed()] == ["🍎🍓🍇🍌", "🍌🍎🍇🍓", "🍎🍌🍇🍓"]


@pytest.mark.game(secret="🍎🍌🍇🍓", usual="")
@pytest.mark.parametrize(
    ("pins", "slots"),
    [(["1 🍒", "2 🍇", "3 🍌"], "🍎🍇🍌🍓"), (["2 🍎"], "🍎⬜⬜🍓")],
    ids=["on its spot", "of its emoji"],
)
async def test_a_hint_removes_only_the_pin_that_it_contradicts(game, pins, slots):
    """A hint reveals a pinned spot only if no other is left."""
    ada = await game.person("Ada")
    await ada.says("/new", *(f"/pin {pin}" for pin in pins), "/pin 4 🍓")

    await ada.says("/hint", "/board")

    assert has_message(ada.last, "composer", slots=slots)


@pytest.mark.game(secret="🍎🍌🍇🍓", usual="", miniapp=True)
async def test_the_hint_is_offered_once_after_three_guesses_that_were_ruled_out(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    app, offers = await ada.open_app(), []

    for guess in ("🍒🍍🍎🍌", "🍍🍒🍎🍌", "🍒🍍🍌🍎", "🍍🍒🍌🍎", "🍒🍎🍍🍌"):
        await ada.guesses(guess)
        snapshot = (await app.client.call("GET", "api/session"))["game"]
        offers.append((has_message(ada.last, "guide-stuck"), snapshot["offers_hint"]))

    assert offers == [(number == 4, number == 4) for number in range(1, 6)]


@pytest.mark.thorough
@pytest.mark.game(acts_per_second=1, guesses_per_second=0)
async def test_hints_in_game_after_game_are_rate_limited(game):
    ada = await game.person("Ada")

    async def takes_hints():
        await game.pass_time(seconds=4)  # enough for the limit on commands
        await ada.says("/new", "/hint", "/hint", "/giveup yes")
        return len(await rows(game.app.store, schema.hints))

    assert [await takes_hints() for _ in range(4)] == [2, 4, 6, 6]
    await game.pass_time(minutes=1)
    assert await takes_hints() == 8
