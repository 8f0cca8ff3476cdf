"""The rule for who may use a game."""

from __future__ import annotations

import pytest

from codemojex.play.rooms.game_access import may_use_game
from codemojex.play.rooms.rooms import RoomKind

PLAYER, GROUP = 7, -100


@pytest.mark.parametrize(
    ("kind", "room_chat_id", "chat_id", "is_member", "allowed"),
    [
        (RoomKind.PRIVATE, PLAYER, PLAYER, False, True),
        (RoomKind.PRIVATE, PLAYER + 1, PLAYER, False, False),
        (RoomKind.PRIVATE, PLAYER, GROUP, False, False),
        (RoomKind.GROUP, GROUP, GROUP, False, True),
        (RoomKind.GROUP, GROUP, PLAYER, False, False),
        (RoomKind.DAILY, None, PLAYER, False, True),
        (RoomKind.DAILY, None, GROUP, False, False),
        (RoomKind.LINK, None, PLAYER, True, True),
        (RoomKind.LINK, None, PLAYER, False, False),
        (RoomKind.LINK, None, GROUP, True, False),
    ],
)
def test_may_use_game_depends_on_the_chat_and_membership(kind, room_chat_id, chat_id, is_member, allowed):
    private = chat_id == PLAYER

    assert (
        may_use_game(kind, room_chat_id, chat_ids=[chat_id], private=private, is_member=is_member) is allowed
    )
