"""An update on its way through a batch: what it was parsed as, and the stage of a round that processes it."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import NamedTuple

from codemojex.bot.key_taps import KeyTap, parse_key_tap
from codemojex.bot.raw_updates import (
    RawUpdate,
    deduplication_key,
    ordering_keys,
    parse_plain_message,
    pressed_command,
)
from codemojex.bot.rounds import Stage
from codemojex.bot.router import Match, touches_of
from codemojex.game.refusals import WrongLength
from codemojex.play.actions.touches import Touches
from codemojex.play.admission import updates
from codemojex.play.admission.batches import BatchSnapshot, PlainMessage, Reading, Skipped
from codemojex.play.admission.guesses import Submission
from codemojex.play.context.rate_limits import RateLimitKind, Refusal
from codemojex.play.outbox.buttons import ButtonAction


class Charge(NamedTuple):
    """The rate limits that an update counts against, with its sender and time."""

    actor_id: int
    kinds: Sequence[RateLimitKind]
    at: datetime


@dataclass(slots=True)
class PendingUpdate:
    """An update of the batch, with the state that is collected while it is processed.

    Attributes:
        index: its position in the batch.
        order_keys: the ids of its sender and chats. Updates that share a key are processed in order. A button that
            touches only its player, such as Play on a group's post, has only the sender's id.
        touches: whose rows its handler writes.
        plain_message: the parsed message, while it may still be submitted in bulk with other guesses; otherwise None.
        key_tap: the parsed tap on a draft's key, unless it has been refused; None for any other update.
        match: its handler, once it has been routed.
        charge: its rate limit cost; None if it has no sender.
    """

    index: int
    raw: RawUpdate
    key: updates.UpdateKey
    order_keys: frozenset[int]
    plain_message: PlainMessage | None
    key_tap: KeyTap | None = None
    touches: Touches = Touches.OTHERS
    match: Match | None = None
    charge: Charge | None = None
    refusal: Refusal | None = None


def parse_update(index: int, raw: RawUpdate) -> PendingUpdate:
    """Parse the update at ``index`` of a batch, as far as that is possible without python-telegram-bot."""
    message = parse_plain_message(raw)
    if message is None:
        keys, key_tap = ordering_keys(raw), parse_key_tap(raw)
        touches = touches_of(raw) if key_tap is None else Touches.CHAT
        if touches is Touches.PLAYER and pressed_command(raw):
            keys = frozenset(id for id in keys if id > 0) or keys
        return PendingUpdate(index, raw, deduplication_key(raw), keys, None, key_tap, touches)
    person_id, chat_id = message.person.id, message.chat.id
    key = updates.UpdateKey(message.update_id, "message", chat_id, message.message_id)
    return PendingUpdate(index, raw, key, frozenset((person_id, chat_id)), message)


def stage_for(pending: PendingUpdate, reading: Reading) -> Stage:
    """Return the stage that suits an update, given the result of `read_guess`."""
    if reading is not Skipped.NEEDS_HANDLER:
        return Stage.GUESSES
    if pending.key_tap is not None:
        return Stage.KEYS
    return Stage.ALONE if pending.touches is Touches.OTHERS else Stage.PIPELINED


def blocked_keys(pending: PendingUpdate) -> frozenset[int]:
    """Return the keys for which an update holds back later guesses. Editing a draft affects nobody else in a group."""
    key_tap = pending.key_tap
    if key_tap is None or key_tap.tap.key is ButtonAction.SUBMIT:
        return pending.order_keys
    return frozenset([key_tap.actor.id])


def read_guess(pending: PendingUpdate, snapshot: BatchSnapshot) -> Reading:
    """Parse an update as a plain guess. If parsing raises, leave the update to a handler, which can quarantine it."""
    if pending.plain_message is None:
        return Skipped.NEEDS_HANDLER
    try:
        reading = snapshot.read(pending.plain_message)
    except Exception:
        return Skipped.NEEDS_HANDLER
    if pending.plain_message.is_reply and not isinstance(reading, Submission):
        return Skipped.NEEDS_HANDLER  # the answer depends on the message that it replies to
    if isinstance(reading, WrongLength) and len(pending.plain_message.symbols) > reading.places:
        return Skipped.NEEDS_HANDLER  # the handler looks for a guess among the extra emojis
    return reading
