"""Sample messages of `rooms.ftl`."""

from __future__ import annotations

from codemojex.play.rooms.members import Member
from codemojex.play.rooms.rooms import Room, RoomKind
from codemojex.texts import Texts
from codemojex.texts.markup import Html

ROOM = Room(1, RoomKind.LINK, None, 0, "K7QP3M", code="K7QP3M")
LINK = "https://t.me/codemojex_bot?start=r_K7QP3M"


def samples(texts: Texts, name: str) -> list[Html]:
    who = {"name": name, "id": 5}
    return [
        *(texts.notice(kind, who) for kind in ("joined", "left")),
        texts.invite("K7QP3M", LINK),
        *(
            texts.in_room([Member(n, name) for n in range(n)], [1], awaits, is_owner=decides)
            for n, awaits, decides in ((1, None, True), (200, 5, True), (2, None, False))
        ),
        texts.member_joined(name, 5, 2, 3),
        texts.notice("put_out", {}),
        texts.room_dormant(ROOM),
        *(
            texts.joined(ROOM, [Member(5, name)] * n, playing)
            for n in (0, 1, 200)
            for playing in (True, False)
        ),
        *(texts.leave_confirmation(room) for room in (ROOM, None)),
    ]
