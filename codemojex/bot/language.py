"""The language and quiet mode of the chats in a batch."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from sqlalchemy import Connection

from codemojex.bot.raw_updates import RawUpdate, chat_of, is_id, kind_of, part
from codemojex.play.outbox import addressees
from codemojex.play.outbox.addressees import Addressee
from codemojex.play.rooms import preferences
from codemojex.texts import Texts, texts_in


def _addressed(raw: RawUpdate) -> RawUpdate:
    """The chat that is spoken to; what somebody asks in a chat unknown to the bot is answered to them alone."""
    asker = part(part(raw, "inline_query"), "from")
    return {"id": asker.get("id"), "type": "private"} if asker else chat_of(raw)


@dataclass(frozen=True, slots=True)
class ChatLanguage:
    """Who is spoken to in which language, and who wants little said.

    Attributes:
        chats: those that are known, by id.
    """

    chats: Mapping[int, Addressee]

    @classmethod
    def of(cls, tx: Connection, batch: Sequence[RawUpdate]) -> ChatLanguage:
        """What the database says about the chats of ``batch``."""
        ids = {id for raw in batch if is_id(id := _addressed(raw).get("id"))}
        return cls(addressees.addressees(tx, ids))

    def quiet(self, raw: RawUpdate) -> bool:
        """Whether an update comes from a group in quiet mode."""
        id = chat_of(raw).get("id")
        chat = self.chats.get(id) if is_id(id) else None
        return chat is not None and preferences.is_chosen(chat, "quiet", "on")

    def texts(self, raw: RawUpdate) -> Texts:
        """The sentences for the chat of an update; a person met for the first time is believed."""
        chat = _addressed(raw)
        id = chat.get("id")
        known = self.chats.get(id) if is_id(id) else None
        code = None if known is None else known.language
        if code is None and chat.get("type") == "private":
            told = part(part(raw, kind_of(raw)), "from").get("language_code")
            code = told if isinstance(told, str) else None
        return texts_in(code)
