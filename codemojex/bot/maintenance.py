"""Tell chats that their messages are being held for maintenance."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from codemojex.bot.costs import cost_of_text
from codemojex.bot.raw_updates import (
    RawUpdate,
    chat_of,
    is_group_talk,
    is_id,
    kind_of,
    part,
    private_chat_topic,
    text_of,
)
from codemojex.play.admission.routing import chats_with_open_game
from codemojex.play.context import Session
from codemojex.play.context.rate_limits import RateLimitKind
from codemojex.play.outbox import kinds, outbox
from codemojex.play.outbox.addressees import known_languages
from codemojex.play.outbox.once import record_if_new
from codemojex.play.people.languages import language_for
from codemojex.texts import texts_in


def announce_maintenance(session: Session, batch: Sequence[RawUpdate], since: datetime) -> None:
    """Send a maintenance notice to each chat that expects an answer.

    A chat gets only one notice per maintenance period, which is identified by its start time, ``since``.
    """
    tx, now = session.tx, session.now
    requests = [(id, raw) for raw in batch if is_id(id := chat_of(raw).get("id")) and _expects_answer(raw)]
    playing_ids = chats_with_open_game(tx, {id for id, raw in requests if is_group_talk(raw)})
    updates_by_chat = {id: raw for id, raw in requests if id in playing_ids or not is_group_talk(raw)}
    languages, drafts = known_languages(tx, updates_by_chat), []
    for chat_id, raw in sorted(updates_by_chat.items()):
        if record_if_new(tx, chat_id, f"maintenance {since.isoformat()}", now):
            reported_language = language_for(part(part(raw, kind_of(raw)), "from").get("language_code"))
            text = texts_in(languages.get(chat_id, reported_language)).maintenance()
            drafts.append(kinds.TEXT.to(chat_id, {"text": text}, thread_id=private_chat_topic(raw)[1]))
    session.effects.notices += outbox.write_many(tx, session.rules.mint, now, drafts)


def _expects_answer(raw: RawUpdate) -> bool:
    """Return True for any private message, and in a group for a command, a guess or a tap."""
    text, is_private = text_of(raw), chat_of(raw).get("type") == "private"
    if part(raw, "callback_query") or text.startswith("/"):
        return True
    return bool(part(raw, "message")) and (
        is_private or RateLimitKind.GUESS in cost_of_text(text, private=False)
    )
