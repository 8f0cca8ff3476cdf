"""Build an outgoing message from a chat's pending notices, and define the possible outcomes of sending it.

Notices are rendered at send time, and merged into one message as long as they fit.
"""

from __future__ import annotations

import base64
import gzip
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum
from typing import Any, NamedTuple

import structlog

from codemojex.outbound.pictures import ResultCard, can_draw
from codemojex.play.outbox import kinds
from codemojex.play.outbox.kinds import Trait
from codemojex.play.outbox.outbox import NEVER_RESENT_KINDS, Notice
from codemojex.store.engine import is_outage
from codemojex.telemetry.logs import id_fields
from codemojex.texts import Texts
from codemojex.texts.markup import Html, fits_in_message

log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class Document:
    """A file to send, held in memory."""

    name: str
    content: bytes


class ReactionEmoji(StrEnum):
    """The reactions to a guess. Telegram accepts only the emojis on its own list."""

    CORRECT = "🎉"
    SCORED = "👌"
    NEW_BEST = "🔥"
    NOT_BEST = "👍"


@dataclass(frozen=True, slots=True)
class Reaction:
    """An emoji reaction to a player's message. It is sent only if the rate limits have spare capacity."""

    message_id: int
    emoji: str


@dataclass(frozen=True, slots=True)
class CatchUp:
    """A deferred update for a board that is missing some results or could not be moved yet.

    Attributes:
        move_to: the thread in which to send the board again; None to edit it.
    """

    card_id: int
    after_s: float
    move_to: int | None = None


@dataclass(frozen=True, slots=True)
class Housekeeping:
    """The follow-up actions in a group after a board or a result is sent.

    Attributes:
        should_pin: whether to pin the new message.
        unpin_id: the id of a message to unpin.
        replacement: the id of the board's previous message, and the text that replaces it.
        delete_ids: the ids of guess messages to delete, because their results are shown.
        delayed_delete_ids: the ids of old boards to delete once players have stopped replying to them.
    """

    should_pin: bool = False
    unpin_id: int | None = None
    replacement: tuple[int, Html] | None = None
    delete_ids: Sequence[int] = ()
    delayed_delete_ids: Sequence[int] = ()
    catch_up: CatchUp | None = None


class Outgoing(NamedTuple):
    """A rendered message, with the notices that it delivers and the claim on them.

    Attributes:
        ids: the ids of the notices.
        attempt: the number of times they have been sent, including this attempt.
        claimed_at: when it was claimed, as stored in its notices. Together with ``attempt``, it identifies the claim.
        reply_to: the id of the message to reply to, if any.
        guess_ids: the guesses whose results it delivers.
        card_id: the card it shows.
        edits: the id of the message to edit, such as a card's current message; None to send a new one.
        replaces: the id of a message to delete once this one has arrived.
        topic_only: send it only to its topic, and drop it if that topic is closed or deleted.
        document, picture: a file to send, with ``text`` as its caption.
        reaction: an optional reaction to add after delivery.
        housekeeping: the follow-up actions after delivery.
        celebrates: whether it announces the recipient's win, and is therefore sent with a confetti effect.
        silent: it is sent without a notification.
        sent_once: it is never resent, so its first attempt is also its last.
    """

    chat_id: int
    thread_id: int
    ids: tuple[str, ...]
    attempt: int
    claimed_at: datetime
    text: Html
    markup: dict[str, Any] | None = None
    reply_to: int | None = None
    guess_ids: tuple[str, ...] = ()
    card_id: int | None = None
    edits: int | None = None
    replaces: int | None = None
    topic_only: bool = False
    document: Document | None = None
    picture: ResultCard | None = None
    reaction: Reaction | None = None
    housekeeping: Housekeeping | None = None
    celebrates: bool = False
    silent: bool = False
    sent_once: bool = False

    @property
    def topic(self) -> int | None:
        """The forum topic to send it to, if any."""
        return self.thread_id if self.thread_id > 0 else None

    @property
    def quoted(self) -> int | None:
        """The message to reply to. In a comment thread, which accepts only replies, the default is its root post."""
        return self.reply_to or (-self.thread_id if self.thread_id < 0 else None)

    @property
    def log_fields(self) -> dict[str, str]:
        """The log fields that identify this message's notices and guesses."""
        return id_fields(notice=self.ids, guess=self.guess_ids)


@dataclass(frozen=True, slots=True)
class Sent:
    """Telegram accepted the message. ``message_id`` is None if the response does not include it."""

    message_id: int | None


@dataclass(frozen=True, slots=True)
class Unsent:
    """The message certainly did not arrive, and can be sent again.

    Attributes:
        wait_s: the flood wait that Telegram requested for this chat, or None to use exponential backoff.
        unreachable: no connection could be made, so all other chats are affected too.
        reason: for the log.
    """

    wait_s: float | None
    unreachable: bool
    reason: str


@dataclass(frozen=True, slots=True)
class Expired:
    """The message was not sent because its claim expired, and another process may be sending it by now."""


@dataclass(frozen=True, slots=True)
class Delayed:
    """The message was not sent, because of a rate limit that this process shares with others.

    Attributes:
        wait_s: seconds until the chat may be written to again.
    """

    wait_s: float


@dataclass(frozen=True, slots=True)
class Unknown:
    """The message may or may not have arrived.

    Attributes:
        silent: there was no response at all.
        reason: for the log.
        server_error: the response was a 5xx error, which can follow a delivery.
    """

    silent: bool
    reason: str
    server_error: bool = False

    @property
    def counts_as_send(self) -> bool:
        """Whether this counts as a send attempt.

        It does not if something other than Telegram responded, such as a captive portal that forwards no requests.
        """
        return self.silent or self.server_error


@dataclass(frozen=True, slots=True)
class Rejected:
    """Telegram rejected the message permanently."""

    reason: str


@dataclass(frozen=True, slots=True)
class Blocked:
    """The chat is unreachable: it blocked or removed the bot, was deleted, or never started the bot."""

    reason: str


@dataclass(frozen=True, slots=True)
class GroupMigrated:
    """The message was not sent, because the group has become a supergroup with the id ``chat_id``."""

    chat_id: int


@dataclass(frozen=True, slots=True)
class Vanished:
    """The message was not sent, because the message to edit is deleted or uneditable, or the topic is closed."""

    reason: str


SendFailure = Unsent | Expired | Delayed | Unknown | Rejected | Blocked | GroupMigrated | Vanished
SendOutcome = Sent | SendFailure

NOT_STARTED = Unsent(None, unreachable=False, reason="the request was not started")


_SEPARATOR = "\n\n"
_UNMERGED_KINDS = kinds.names_with_trait(Trait.FILE) + kinds.names_with_trait(Trait.EDITED)

Markup = dict[str, Any] | None


@dataclass(frozen=True, slots=True)
class NextMessage:
    """The result of rendering a chat's oldest pending notices.

    Attributes:
        message: the next message to send, or None if no notice could be rendered.
        unreadable: ids of the notices that this version cannot render.
    """

    message: Outgoing | None
    unreadable: tuple[str, ...]


def compose(pending: Iterable[Notice], texts: Texts, now: datetime) -> NextMessage:
    """Merge a chat's oldest pending notices into one message that fits Telegram's limits.

    Notices are merged if they have the same topic and the same number of earlier sends, so that a resent message
    contains nothing new. A notice with buttons ends its message, and a document or picture is sent alone. Only an
    unmerged notice is sent as a reply. Identical replies, such as those to a flood of commands, appear once.
    """
    message: Outgoing | None = None
    first_notice: Notice | None = None
    unreadable_ids: list[str] = []
    seen_texts: set[str] = set()
    for notice in pending:
        single_message = render(notice, texts, now)
        if single_message is None:
            unreadable_ids.append(notice.id)
            continue
        text = single_message.text
        if message is None or first_notice is None:
            message, first_notice = single_message, notice
        else:
            merged_message = _merge(
                message, first_notice, notice, None if text in seen_texts else text, single_message.markup
            )
            if merged_message is None:
                break
            message = merged_message
        if notice.kind == kinds.TEXT.name:
            seen_texts.add(text)
        if message.markup is not None or first_notice.kind in _UNMERGED_KINDS or message.edits is not None:
            break
    return NextMessage(message, tuple(unreadable_ids))


def render(notice: Notice, texts: Texts, now: datetime) -> Outgoing | None:
    """Return the message for a single notice, or log an error and return None if this version cannot render it."""
    try:
        return _render(notice, texts, now)
    except Exception as error:
        if is_outage(error):
            raise
        # The data is not logged, because it may contain a secret.
        log.error(
            "cannot render a notice; leaving it for a newer version",
            event_key="notice.render_failed",
            kind=notice.kind,
            error=type(error).__name__,
            **id_fields(notice=[notice.id], guess=guess_ids_of([notice])),
        )
        return None


def _render(notice: Notice, texts: Texts, now: datetime) -> Outgoing:
    # A guess composed with buttons has no message to reply to, and has a negative message id.
    guess_message_id = notice.reply_to
    return Outgoing(
        chat_id=notice.chat_id,
        thread_id=notice.thread_id,
        ids=(notice.id,),
        attempt=notice.sends + 1,
        claimed_at=now,
        text=texts.notice(notice.kind, notice.data),
        markup=notice.data.get("markup") or texts.buttons(notice.kind, notice.data, notice.game_id),
        reply_to=guess_message_id if guess_message_id is not None and guess_message_id > 0 else None,
        guess_ids=guess_ids_of([notice]),
        edits=notice.data.get("edits"),
        document=_decode_document(notice),
        picture=ResultCard.read(notice.data["card"])
        if notice.kind == kinds.PICTURE.name and can_draw()
        else None,
        celebrates=_is_win(notice),
        silent=notice.data.get("silent", False),
        sent_once=notice.kind in NEVER_RESENT_KINDS,
    )


def _is_win(notice: Notice) -> bool:
    """Return whether a notice announces a win in a private chat. Telegram allows message effects only there."""
    if notice.kind == kinds.ENDED.name:  # for a daily, this arrives at midnight, long after the win
        has_won = notice.data.get("you_won") and not (notice.data.get("day") or notice.data.get("lost_duel"))
    else:
        has_won = notice.kind == kinds.DAILY_DONE.name and notice.data.get("cracked")
    return notice.chat_id > 0 and bool(has_won)


def guess_ids_of(notices: Sequence[Notice]) -> tuple[str, ...]:
    """Return the ids of the guesses whose results these notices deliver."""
    return tuple(notice.guess_id for notice in notices if notice.guess_id is not None)


def _decode_document(notice: Notice) -> Document | None:
    if notice.kind != kinds.DOCUMENT.name:
        return None
    packed_content = notice.data.get("packed")
    content = (
        notice.data["content"].encode()
        if packed_content is None
        else gzip.decompress(base64.b64decode(packed_content))
    )
    return Document(notice.data["name"], content)


def _merge(
    message: Outgoing, first_notice: Notice, notice: Notice, text: Html | None, markup: Markup
) -> Outgoing | None:
    """Return ``message`` with ``notice`` appended, or None if the notice must wait for the next message.

    Args:
        text: the notice's text, or None if the message already contains it.
    """
    merged_text = message.text if text is None else Html(f"{message.text}{_SEPARATOR}{text}")
    is_compatible = (notice.thread_id, notice.sends) == (first_notice.thread_id, first_notice.sends)
    is_standalone = notice.kind in _UNMERGED_KINDS or notice.data.get("edits") is not None
    if not is_compatible or is_standalone or not fits_in_message(merged_text):
        return None
    return message._replace(
        ids=(*message.ids, notice.id),
        guess_ids=message.guess_ids + guess_ids_of([notice]),
        text=merged_text,
        markup=markup,
        reply_to=None,
        celebrates=message.celebrates or _is_win(notice),
        silent=message.silent and notice.data.get("silent", False),
    )
