"""Blocking the bot, unusual names, large ids, and groups that become supergroups."""

from __future__ import annotations

import pytest

from tests.support.wording import message_text, saw_message

NEAR = "🍌🍎🍇🍓🍒🍍"  # 560
FAR = "🍍🍒🍓🍇🍌🍎"  # 240


async def test_a_player_who_blocks_the_bot_gets_no_messages_until_they_return(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/new 5")
    await bo.says("/new")
    await ada.blocks()

    # Her game times out while the bot is blocked.
    await game.pass_time(minutes=6)
    await bo.guesses(NEAR)
    tried = [each for each in game.telegram.requests if each.chat_id == ada.id and each.status == 403]
    await ada.unblocks()
    await ada.says("/new")

    assert len(tried) <= 1
    assert "560/600" in bo.last
    assert ada.chat.played.open
    assert saw_message(ada, "new-title")


async def test_a_room_member_who_blocks_the_bot_does_not_delay_the_others(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/invite")
    await bo.starts(ada.chat.shared_link)
    await ada.says("/new")
    await bo.blocks()

    await ada.guesses(ada.chat.secret)

    assert ada.saw(message_text("ended-you-won", n=1))


@pytest.mark.parametrize(
    ("name", "shown"),
    [
        ("<b>Bo</b> & co", "<b>Bo</b> &"),
        ("\u202eoB", "oB"),
        ("\u200b\u2060", message_text("player-nameless", digits="").strip()),
        ("\u3164", message_text("player-nameless", digits="").strip()),
        ("B" * 64, "BBBBBBBBBB"),
        ("[link](tg://user?id=1)", "[link](tg://"),
        ("{name} $name %s", "{name} $na"),
        ("Zoë\u0301", "Zo"),
    ],
)
async def test_a_name_is_shown_literally(game, name, shown):
    """A name may contain markup or bidi controls, or be blank."""
    group = await game.group("Fruit", "Ada", name)
    await group.ada.says("/new")

    await group[name].guesses(NEAR)
    await group[name].guesses(group.secret)

    # The board truncates names, so only the start is compared.
    for text in (await group.board(), group.last):
        assert shown in text.replace("\u2060", "")  # word joiners stop clients from detecting links
        assert "\u202e" not in text


async def test_a_blank_name_is_shown_as_the_last_four_digits_of_the_id(game):
    group = await game.group("Fruit", "Ada", "\u200b")
    blank = group["\u200b"]
    await group.ada.says("/new")

    await blank.guesses(NEAR)

    assert message_text("player-nameless", digits=str(blank.id)[-4:]) in await group.board()


async def test_a_player_with_a_52_bit_id_can_win_a_game(game):
    large = 2**52 - 1
    ada = await game.person("Ada", id=large)

    await ada.says("/new")
    await ada.guesses(ada.chat.secret)

    assert ada.chat.played.winner_id == large
    assert ada.saw(message_text("ended-you-won", n=1))


@pytest.mark.parametrize("new_first", [False, True], ids=["old chat first", "new chat first"])
async def test_a_group_that_becomes_a_supergroup_keeps_its_game_and_its_settings(game, new_first):
    group = await game.group("Fruit", "Bo", admins=["Ada"])
    await group.ada.says("/settings mode pegs", "/new classic")
    await group.bo.guesses(FAR)

    supergroup = await group.upgrades(new_first=new_first)
    await supergroup.bo.guesses(NEAR)
    await game.pass_time(minutes=15)
    await supergroup.ada.says("/top chat all")
    top = supergroup.last
    await supergroup.ada.says("/new")

    first, second = supergroup.games
    assert [each.symbols for each in await game.guesses_of(first)] == [FAR, NEAR]
    assert second.mode == "pegs"
    assert "Bo" in top
    assert supergroup.saw("560")


async def test_a_group_that_becomes_a_supergroup_is_not_greeted_again(game):
    group = await game.group("Fruit", "Bo", admins=["Ada"])
    await group.ada.says("/new")

    supergroup = await group.upgrades()

    assert group.saw(message_text("greet"))
    assert not supergroup.saw(message_text("greet"))


async def test_a_supergroup_migration_discovered_while_sending_keeps_the_game(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new 5")
    await group.bo.guesses(FAR)

    # The bot gets no migration update, and finds out when it announces the timeout.
    supergroup = await group.upgrades(told=False)
    await game.pass_time(minutes=6)

    assert message_text("ended-clock") in supergroup.last
    assert supergroup.games[-1].closed_reason == "clock"


async def test_a_member_who_joins_mid_game_can_play(game):
    group = await game.group("Fruit", "Ada")
    await group.ada.says("/new")

    cy = await group.joins("Cy")
    await cy.guesses(group.secret)

    assert group.winner == "Cy"


async def test_a_game_continues_after_the_bot_is_removed_and_added_again(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new 30")

    group.group.remove_bot()
    await game.rest()
    await game.pass_time(minutes=5)
    group.group.add_bot()
    await game.rest()
    await group.bo.guesses(group.secret)

    assert group.winner == "Bo"


async def test_person_refuses_a_known_name_with_another_id(game):
    alex = await game.person("Alex", id=101)

    with pytest.raises(ValueError, match="101"):
        await game.person("Alex", id=102)

    assert await game.person("Alex", id=101) is await game.person("Alex") is alex
