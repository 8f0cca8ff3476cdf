"""Rooms of friends, whose members guess the same code from their private chats."""

from __future__ import annotations

import pytest

from codemojex.store import schema
from tests.support.intake import ADA, BO, CY, MISS, NEAR, SECRET
from tests.support.statements import rows
from tests.support.wording import has_message, message_text


async def code_of(harness):
    [code] = {row.code for row in await rows(harness.store, schema.rooms) if row.kind == "link"}
    return code


@pytest.fixture
async def room(harness):
    """The code of Ada's room, which Bo has joined."""
    await harness.private(ADA, "/invite")
    code = await code_of(harness)
    await harness.private(BO, f"/join {code.lower()}")
    return code


async def test_invite_shows_the_room_code_and_link(harness):
    await harness.private(ADA, "/invite", "/invite")

    # Both commands show the same room.
    code = await code_of(harness)
    first, second = await harness.replies(ADA)
    assert first == second
    assert code in first
    assert f"https://t.me/codemojex_bot?start=r_{code}" in first


async def test_invite_link_joins_the_room_and_notifies_its_members(harness, room):
    await harness.private(CY, f"/start r_{room}")

    assert "Ada, Bo" in await harness.last_reply(CY)
    assert message_text("member-joined", name="Cy") in await harness.last_reply(ADA)
    assert message_text("member-joined", name="Cy") in await harness.last_reply(BO)


async def test_joining_twice_changes_nothing_and_notifies_no_member(harness, room):
    before = await harness.replies(ADA)

    await harness.private(BO, f"/join {room}")

    assert await harness.replies(ADA) == before
    assert len(await rows(harness.store, schema.members)) == 2


@pytest.mark.slow
@pytest.mark.parametrize("words", ["/join", "/join XXXXXX", "/start r_XXXXXX", "/join <b>"])
async def test_join_with_an_unknown_code_is_refused(harness, words):
    await harness.private(ADA, words)
    key = "refused-no-code" if words == "/join" else "refused-no-such-room"
    assert has_message(await harness.last_reply(ADA), key)
    assert await rows(harness.store, schema.members) == []


async def test_new_starts_one_game_for_all_room_members(harness, room):
    await harness.private(BO, "/new")
    await harness.private(ADA, NEAR)
    await harness.private(BO, MISS)

    assert [(await harness.replies(user_id))[-1] for user_id in (ADA, BO)] == ["[card]"] * 2
    assert await harness.guesses() == [NEAR, MISS]
    assert len(await harness.games()) == 1
    assert [row.chat_id for row in await rows(harness.store, schema.guesses)] == [ADA, BO]


async def test_board_sends_the_card_of_the_rooms_game(harness, room):
    await harness.private(BO, "/new")
    await harness.private(ADA, NEAR)
    await harness.score()

    await harness.private(BO, "/board")

    assert (await harness.replies(BO))[-1] == "[card]"
    [one] = {card.game_id for card in await rows(harness.store, schema.cards) if card.chat_id == BO}
    assert one == (await harness.games())[0].id


async def test_player_who_joins_late_can_play_the_open_game(harness, room):
    await harness.private(BO, "/new")
    await harness.private(CY, f"/join {room}")
    await harness.private(CY, SECRET)

    assert await harness.guesses() == [SECRET]


@pytest.mark.slow
async def test_giveup_vote_is_announced_to_all_room_members(harness, room):
    await harness.private(ADA, "/new", NEAR)
    await harness.private(BO, NEAR)

    await harness.private(BO, "/giveup")

    for user_id in (ADA, BO):
        assert message_text("vote-named", name="Bo") in await harness.last_reply(user_id)

    # The second vote ends the game.
    await harness.private(ADA, "/giveup")

    assert [game.state for game in await harness.games()] == ["closed"]


async def test_admin_status_gives_no_right_to_end_a_game_in_a_friends_room(harness, room):
    harness.admins[ADA] = [ADA]
    await harness.private(ADA, "/new", NEAR)
    await harness.private(BO, NEAR)

    await harness.private(ADA, "/giveup")

    assert [game.state for game in await harness.games()] == ["open"]


@pytest.mark.slow
async def test_leave_returns_to_solo_play_and_notifies_the_room(harness, room):
    await harness.private(ADA, "/new")

    await harness.private(BO, "/leave", "/new", SECRET, "/leave")

    assert message_text("member-left", name="Bo") in await harness.last_reply(ADA)
    assert message_text("left-none") in await harness.last_reply(BO)
    assert (await harness.game(BO)).room_id == (await harness.games())[1].room_id
    assert await harness.guesses() == [SECRET]


async def test_joining_another_room_leaves_the_first(harness, room):
    await harness.private(CY, "/invite")
    [other] = {row.code for row in await rows(harness.store, schema.rooms) if row.code not in (None, room)}

    await harness.private(BO, f"/join {other}")

    assert message_text("member-left", name="Bo") in await harness.last_reply(ADA)
    assert message_text("member-joined", name="Bo") in await harness.last_reply(CY)
