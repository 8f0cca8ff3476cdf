"""Rooms of friends, whose members guess the same code from their private chats."""

from __future__ import annotations

import pytest

from codemojex.store import schema
from tests.bot.desk import ADA, BO, CY, MISS, NEAR, SECRET
from tests.play.makers import rows


async def code_of(desk):
    [code] = {row.code for row in await rows(desk.store, schema.rooms) if row.kind == "link"}
    return code


@pytest.fixture
async def room(desk):
    """The code of Ada's room, which Bo has joined."""
    await desk.private(ADA, "/invite")
    code = await code_of(desk)
    await desk.private(BO, f"/join {code.lower()}")
    return code


async def test_invite_shows_the_room_code_and_link(desk):
    await desk.private(ADA, "/invite", "/invite")

    # Both commands show the same room.
    code = await code_of(desk)
    first, second = await desk.replies(ADA)
    assert first == second
    assert code in first
    assert f"https://t.me/codemojex_bot?start=r_{code}" in first


async def test_invite_link_joins_the_room_and_notifies_its_members(desk, room):
    await desk.private(CY, f"/start r_{room}")

    assert "Ada, Bo" in await desk.last_reply(CY)
    assert "Cy joined" in await desk.last_reply(ADA)
    assert "Cy joined" in await desk.last_reply(BO)


async def test_joining_twice_changes_nothing_and_notifies_no_member(desk, room):
    before = await desk.replies(ADA)

    await desk.private(BO, f"/join {room}")

    assert await desk.replies(ADA) == before
    assert len(await rows(desk.store, schema.members)) == 2


@pytest.mark.parametrize("words", ["/join", "/join XXXXXX", "/start r_XXXXXX", "/join <b>"])
async def test_join_with_an_unknown_code_is_refused(desk, words):
    await desk.private(ADA, words)
    assert "room" in await desk.last_reply(ADA)
    assert await rows(desk.store, schema.members) == []


async def test_new_starts_one_game_for_all_room_members(desk, room):
    await desk.private(BO, "/new")
    await desk.private(ADA, NEAR)
    await desk.private(BO, MISS)

    assert [(await desk.replies(user_id))[-1] for user_id in (ADA, BO)] == ["[card]"] * 2
    assert await desk.guesses() == [NEAR, MISS]
    assert len(await desk.games()) == 1
    assert [row.chat_id for row in await rows(desk.store, schema.guesses)] == [ADA, BO]


async def test_board_sends_the_card_of_the_rooms_game(desk, room):
    await desk.private(BO, "/new")
    await desk.private(ADA, NEAR)
    await desk.score()

    await desk.private(BO, "/board")

    assert (await desk.replies(BO))[-1] == "[card]"
    [one] = {card.game_id for card in await rows(desk.store, schema.cards) if card.chat_id == BO}
    assert one == (await desk.games())[0].id


async def test_player_who_joins_late_can_play_the_open_game(desk, room):
    await desk.private(BO, "/new")
    await desk.private(CY, f"/join {room}")
    await desk.private(CY, SECRET)

    assert await desk.guesses() == [SECRET]


async def test_giveup_vote_is_announced_to_all_room_members(desk, room):
    await desk.private(ADA, "/new", NEAR)
    await desk.private(BO, NEAR)

    await desk.private(BO, "/giveup")

    for user_id in (ADA, BO):
        assert "Bo wants to give up" in await desk.last_reply(user_id)

    # The second vote ends the game.
    await desk.private(ADA, "/giveup")

    assert [game.state for game in await desk.games()] == ["closed"]


async def test_admin_status_cannot_end_a_game_in_a_room_of_friends(desk, room):
    desk.admins[ADA] = [ADA]
    await desk.private(ADA, "/new", NEAR)
    await desk.private(BO, NEAR)

    await desk.private(ADA, "/giveup")

    assert [game.state for game in await desk.games()] == ["open"]


async def test_leave_returns_to_solo_play_and_notifies_the_room(desk, room):
    await desk.private(ADA, "/new")

    await desk.private(BO, "/leave", "/new", SECRET, "/leave")

    assert "Bo left" in await desk.last_reply(ADA)
    assert "not in a room" in await desk.last_reply(BO)
    assert (await desk.game(BO)).room_id == (await desk.games())[1].room_id
    assert await desk.guesses() == [SECRET]


async def test_joining_another_room_leaves_the_first(desk, room):
    await desk.private(CY, "/invite")
    [other] = {row.code for row in await rows(desk.store, schema.rooms) if row.code not in (None, room)}

    await desk.private(BO, f"/join {other}")

    assert "Bo left" in await desk.last_reply(ADA)
    assert "Bo joined" in await desk.last_reply(CY)
