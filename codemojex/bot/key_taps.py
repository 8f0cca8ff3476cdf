"""Read and answer the taps that edit or submit a draft.

They are most of a busy bot's updates, and each carries a copy of its whole card. They are therefore parsed here,
without python-telegram-bot, and `Batch` passes them all to one action.
"""

from __future__ import annotations

from typing import NamedTuple

from codemojex.bot.raw_updates import RawUpdate, chat_of, is_id, kind_of, parse_user, part, private_chat_topic
from codemojex.bot.turn import toast_answer
from codemojex.play.actions.guesses import SubmittedGuess
from codemojex.play.actions.keyboard import ComposedDraft, PressResult
from codemojex.play.actions.touches import Touches
from codemojex.play.context import Actor
from codemojex.play.outbox.buttons import ButtonAction, CallbackAnswer, Tap, read_tap
from codemojex.play.rooms.rooms import ChatRef
from codemojex.texts import Texts
from codemojex.texts.markup import to_plain_text


class KeyTap(NamedTuple):
    """A tap on a draft's key, with the id of its callback query."""

    actor: Actor
    tap: Tap
    query_id: str

    @property
    def touches(self) -> Touches:
        """Whether the tap submits the draft or only edits it."""
        return Touches.TAPPED_GUESS if self.tap.key is ButtonAction.SUBMIT else Touches.DRAFT

    def answer(self, result: PressResult, texts: Texts) -> CallbackAnswer:
        """Return the toast that shows the draft, confirms the guess, or explains the refusal."""
        text: str | None
        if isinstance(result, ComposedDraft):
            is_copy = self.tap.key is ButtonAction.LAST
            text = texts.toast(result.symbols, result.pins, result.check, copied=is_copy)
        elif isinstance(result, SubmittedGuess):
            text = texts.guess_accepted(result.symbols)
        else:
            explanation = texts.refused(result)
            text = None if explanation is None else to_plain_text(explanation)
        return toast_answer(self.query_id, text, texts)


def parse_key_tap(raw: RawUpdate) -> KeyTap | None:
    """Parse a tap on a draft's key. Return None for any other update, and for a tap without a sender or a chat."""
    if kind_of(raw) != "callback_query":
        return None
    query, chat = part(raw, "callback_query"), chat_of(raw)
    data, query_id, chat_id, chat_type = query.get("data"), query.get("id"), chat.get("id"), chat.get("type")
    tap, person = read_tap(data) if isinstance(data, str) else None, parse_user(query.get("from"))
    if tap is None or not tap.is_draft_key or person is None:
        return None
    if not (isinstance(query_id, str) and is_id(chat_id) and isinstance(chat_type, str)):
        return None
    chat_ref = ChatRef(chat_id, chat_type, thread_id=private_chat_topic(raw)[1] or None)
    return KeyTap(Actor(person.id, chat_ref, person), tap, query_id)
