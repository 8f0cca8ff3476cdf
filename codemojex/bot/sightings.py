"""Find out from updates who is in a group and who has left it.

Even a bot that is not an admin receives commands, button presses, and the service messages about joins and departures.
Large groups have no such service messages, but an admin is told of every change.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from operator import itemgetter

from codemojex.bot.raw_updates import GROUP_TYPES, RawUpdate, chat_of, is_id, part
from codemojex.play.context import Session
from codemojex.play.daily import contestants
from codemojex.play.people import sightings
from codemojex.play.people.sightings import Presence, Sighting

_CHAT_INSTANCE = re.compile(r"[!-~]{1,64}")


def record_sightings(session: Session, batch: Sequence[RawUpdate]) -> None:
    """Store what ``batch`` shows about the members of groups. Malformed parts of an update are ignored."""
    observed: list[tuple[int, int, Presence, int]] = []
    instances: dict[int, str] = {}
    for raw in sorted(batch, key=itemgetter("update_id")):
        chat = chat_of(raw)
        if chat.get("type") not in GROUP_TYPES or not is_id(chat_id := chat.get("id")):
            continue
        observed += [
            (user["id"], chat_id, presence, raw["update_id"])
            for user, presence in _users(raw)
            if isinstance(user, dict) and is_id(user.get("id")) and not user.get("is_bot")
        ]
        instance = part(raw, "callback_query").get("chat_instance")
        if isinstance(instance, str) and _CHAT_INSTANCE.fullmatch(instance):
            instances[chat_id] = instance
    tx, now, rules = session.tx, session.now, session.rules
    presences = {(user_id, chat_id): presence for user_id, chat_id, presence, _ in observed}
    session.effects.notices += contestants.observe(tx, rules.mint, now, presences)
    if rules.app_url is not None:  # only the Mini App needs to know about people who are not in a contest
        hashed = [Sighting(rules.hash_id(each[0]), *each[1:]) for each in observed]
        sightings.record(tx, hashed, instances, now)


def _users(raw: RawUpdate) -> Iterator[tuple[object, Presence]]:
    """Yield the unvalidated users in an update. A departure comes last, because its sender may be the one who left."""
    message = part(raw, "message")
    if "sender_chat" not in message:
        yield (message or part(raw, "callback_query")).get("from"), Presence.PRESENT
    if isinstance(new_members := message.get("new_chat_members"), list):
        yield from ((user, Presence.PRESENT) for user in new_members)
    yield message.get("left_chat_member"), Presence.ABSENT
    if member := part(part(raw, "chat_member"), "new_chat_member"):
        if member.get("status") in ("left", "kicked") or member.get("is_member") is False:
            yield member.get("user"), Presence.ABSENT
        else:
            yield (
                member.get("user"),
                Presence.MUTED if member.get("can_send_messages") is False else Presence.PRESENT,
            )
