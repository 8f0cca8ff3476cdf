"""Tell chats that their messages are being held for maintenance."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from sqlalchemy import Connection

from codemojex.bot.costs import acts_of_words
from codemojex.bot.raw_updates import (
    RawUpdate,
    chat_of,
    is_id,
    kind_of,
    own_topic,
    part,
    text_of,
)
from codemojex.play.context.rate_limits import Act
from codemojex.play.context.rules import Rules
from codemojex.play.outbox import outbox
from codemojex.play.outbox.addressees import known
from codemojex.play.outbox.once import first_time
from codemojex.play.outbox.outbox import Draft, NoticeRef
from codemojex.play.people.languages import language_for
from codemojex.texts import texts_in


def tell_maintenance(
    tx: Connection, batch: Sequence[RawUpdate], since: datetime, rules: Rules
) -> list[NoticeRef]:
    """Tell the chats that wait for an answer to one of these updates, and have not been told since then."""
    asking = {chat_of(raw)["id"]: raw for raw in batch if is_id(chat_of(raw).get("id")) and _asks(raw)}
    now, languages, drafts = rules.clock(), known(tx, asking), []
    for chat_id, raw in sorted(asking.items()):
        if first_time(tx, chat_id, f"maintenance {since.isoformat()}", now):
            theirs = language_for(part(part(raw, kind_of(raw)), "from").get("language_code"))
            said = texts_in(languages.get(chat_id, theirs)).maintenance()
            drafts.append(Draft(chat_id, "text", {"text": said}, thread_id=own_topic(raw)[1]))
    return outbox.write_many(tx, rules.mint, now, drafts)


def _asks(raw: RawUpdate) -> bool:
    """Whether somebody expects an answer: in private always, in a group to a command, a guess or a tap."""
    text, private = text_of(raw), chat_of(raw).get("type") == "private"
    if part(raw, "callback_query") or text.startswith("/"):
        return True
    return bool(part(raw, "message")) and (private or Act.GUESS in acts_of_words(text, private=False))
