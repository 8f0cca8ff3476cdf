"""Look up the language, quiet mode and reachability of the chats in a batch of updates."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from sqlalchemy import Connection

from codemojex.bot.raw_updates import RawUpdate, chat_of, is_id, kind_of, part
from codemojex.play.outbox.addressees import Addressee, addressees
from codemojex.play.people import preferences
from codemojex.texts import Texts, texts_in


@dataclass(frozen=True, slots=True)
class ChatPreferences:
    """The language, quiet mode and reachability of each chat in a batch.

    Attributes:
        chats: the chats that are stored in the database, by id.
    """

    chats: Mapping[int, Addressee]

    @classmethod
    def of(cls, tx: Connection, batch: Sequence[RawUpdate]) -> ChatPreferences:
        """Read the chats of ``batch`` from the database."""
        return cls(addressees(tx, {id for raw in batch if is_id(id := _reply_chat(raw).get("id"))}))

    def quiet(self, raw: RawUpdate) -> bool:
        """Return whether an update comes from a group in quiet mode."""
        id = chat_of(raw).get("id")
        chat = self.chats.get(id) if is_id(id) else None
        return chat is not None and preferences.is_chosen(chat, "quiet", "on")

    def is_reachable_again(self, raw: RawUpdate) -> bool:
        """Return whether an update is a private message or tap from a player who is stored as unreachable."""
        id = chat_of(raw).get("id")
        chat = self.chats.get(id) if is_id(id) and id > 0 else None
        return chat is not None and not chat.reachable and kind_of(raw) in ("message", "callback_query")

    def texts(self, raw: RawUpdate) -> Texts:
        """Return the texts for an update's chat. A new player gets the language of their Telegram client."""
        chat = _reply_chat(raw)
        id = chat.get("id")
        addressee = self.chats.get(id) if is_id(id) else None
        code = None if addressee is None else addressee.language
        if code is None and chat.get("type") == "private":
            reported_language = part(part(raw, kind_of(raw)), "from").get("language_code")
            code = reported_language if isinstance(reported_language, str) else None
        return texts_in(code)


def _reply_chat(raw: RawUpdate) -> RawUpdate:
    """Return the chat to answer in. An inline query has no chat, so the sender's private chat is used."""
    sender = part(part(raw, "inline_query"), "from")
    return {"id": sender.get("id"), "type": "private"} if sender else chat_of(raw)
