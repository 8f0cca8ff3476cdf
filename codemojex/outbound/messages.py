"""An outgoing message, built from a chat's pending notices, and the possible outcomes of sending it.

Notices are rendered at send time, and merged into one message as long as they fit.
"""

from __future__ import annotations

import base64
import gzip
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any, NamedTuple

import structlog

from codemojex.outbound.pictures import ResultCard, can_draw
from codemojex.play.outbox.outbox import Notice
from codemojex.store.engine import is_outage
from codemojex.telemetry.logs import named
from codemojex.texts import Texts
from codemojex.texts.markup import Html, fits

log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class Document:
    """A file, whole in memory."""

    name: str
    content: bytes


@dataclass(frozen=True, slots=True)
class Reaction:
    """An emoji under somebody's message; worth a request only where there is nothing better to do."""

    message_id: int
    emoji: str


@dataclass(frozen=True, slots=True)
class CatchUp:
    """A later update of a board that lacks some results, or that could not move yet.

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
        pins: whether to pin the new message.
        unpins: the id of a message to unpin.
        shrinks: the id of the board's previous message, and the text that replaces it.
        removes: the ids of guess messages to delete, because their results are shown.
        removes_later: the ids of old boards to delete once players have stopped replying to them.
    """

    pins: bool = False
    unpins: int | None = None
    shrinks: tuple[int, Html] | None = None
    removes: Sequence[int] = ()
    removes_later: Sequence[int] = ()
    catch_up: CatchUp | None = None


class Outgoing(NamedTuple):
    """One message: the notices it tells, how often they will have been sent with it, and how it looks.

    Attributes:
        ids: notices, attempt: how often each was handed over, this time counted.
        taken_at: when it was claimed, as stored in its notices. Together with ``attempt``, it identifies the claim.
        reply_to: message in the same chat, None for none.
        guess_ids: the guesses whose results it tells.
        card_id: the card it shows.
        edits: the message that it takes the place of, like that which shows the card now; None: it is a new one.
        replaces: a message that is taken away before this one is sent.
        only_there: it is for its topic, and where that is closed or gone for nobody.
        document, picture: sent with ``text`` under it.
        reaction: what else may be done when this is told.
        housekeeping: what is to be done then.
        celebrates: it announces its reader's win, and is sent with a message effect.
        silent: it is sent without a notification.
    """

    chat_id: int
    thread_id: int
    ids: tuple[str, ...]
    attempt: int
    taken_at: datetime
    text: Html
    markup: dict[str, Any] | None = None
    reply_to: int | None = None
    guess_ids: tuple[str, ...] = ()
    card_id: int | None = None
    edits: int | None = None
    replaces: int | None = None
    only_there: bool = False
    document: Document | None = None
    picture: ResultCard | None = None
    reaction: Reaction | None = None
    housekeeping: Housekeeping | None = None
    celebrates: bool = False
    silent: bool = False

    @property
    def topic(self) -> int | None:
        """The forum topic to send it to, if any."""
        return self.thread_id if self.thread_id > 0 else None

    @property
    def quoted(self) -> int | None:
        """The message to reply to. Only a reply can enter a comment thread, so there it defaults to the post."""
        return self.reply_to or (-self.thread_id if self.thread_id < 0 else None)

    @property
    def named(self) -> dict[str, str]:
        """What a line in the log says of it."""
        return named(notice=self.ids, guess=self.guess_ids)


@dataclass(frozen=True, slots=True)
class Sent:
    """Telegram has it; ``message_id`` is None when the answer does not say which message it became."""

    message_id: int | None


@dataclass(frozen=True, slots=True)
class Unsent:
    """Telegram surely does not have it; it may go again.

    Attributes:
        wait_s: Telegram's own word on how long this chat has to wait, or None: back off.
        unreachable: no connection came about, so no other chat can be reached either.
        reason: for the log.
    """

    wait_s: float | None
    unreachable: bool
    reason: str


@dataclass(frozen=True, slots=True)
class Expired:
    """It was never handed over: this process was so slow that another may be sending the same by now."""


@dataclass(frozen=True, slots=True)
class Delayed:
    """It was not sent, because of a limit that this process shares with others.

    Attributes:
        wait_s: seconds until the chat may be written to again.
    """

    wait_s: float


@dataclass(frozen=True, slots=True)
class Unknown:
    """Telegram may or may not have it.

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
        """False if the response came from something like a captive portal, which passes nothing on."""
        return self.silent or self.server_error


@dataclass(frozen=True, slots=True)
class Rejected:
    """Telegram will never take this message."""

    reason: str


@dataclass(frozen=True, slots=True)
class Blocked:
    """The chat takes nothing from this bot: blocked, kicked, deleted or never started."""

    reason: str


@dataclass(frozen=True, slots=True)
class Moved:
    """Telegram does not have it: the group became a supergroup, under another id."""

    chat_id: int


@dataclass(frozen=True, slots=True)
class Vanished:
    """Telegram does not have it: the message to be edited is gone, or cannot be edited, or its topic is closed."""

    reason: str


NotArrived = Unsent | Expired | Delayed | Unknown | Rejected | Blocked | Moved | Vanished
Outcome = Sent | NotArrived

NOT_STARTED = Unsent(None, unreachable=False, reason="the request was not started")


_GAP = "\n\n"
_ANSWER, _DOCUMENT, _PICTURE = "text", "document", "picture"
_FILES = frozenset({_DOCUMENT, _PICTURE})

Markup = dict[str, Any] | None


@dataclass(frozen=True, slots=True)
class NextMessage:
    """The head of a chat's outbox.

    Attributes:
        message: what to send next, or None when nothing of it can be told.
        unreadable: ids of the notices that this version cannot render.
    """

    message: Outgoing | None
    unreadable: tuple[str, ...]


def compose(waiting: Sequence[Notice], texts: Texts, now: datetime) -> NextMessage:
    """Merge the head of ``waiting`` (one chat, in order) into one message within Telegram's limits.

    Notices stay together when they go to the same topic, were sent equally often before (so that a repeated
    message repeats nothing else) and fit. One with buttons ends its message, a document or a picture is one of its
    own; only a lone notice is a reply. Answers in the same words, as to a flood, are said once.
    """
    message: Outgoing | None = None
    first: Notice | None = None
    unreadable: list[str] = []
    answers: set[str] = set()
    for notice in waiting:
        alone = render(notice, texts, now)
        if alone is None:
            unreadable.append(notice.id)
            continue
        text = alone.text
        if message is None or first is None:
            message, first = alone, notice
        else:
            longer = _merged(message, first, notice, None if text in answers else text, alone.markup)
            if longer is None:
                break
            message = longer
        if notice.kind == _ANSWER:
            answers.add(text)
        if message.markup is not None or first.kind in _FILES or message.edits is not None:
            break
    return NextMessage(message, tuple(unreadable))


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
            **named(notice=[notice.id], guess=guesses_of([notice])),
        )
        return None


def _render(notice: Notice, texts: Texts, now: datetime) -> Outgoing:
    # A guess that was put together with buttons has no message: its number is below 0.
    guess = notice.reply_to
    return Outgoing(
        chat_id=notice.chat_id,
        thread_id=notice.thread_id,
        ids=(notice.id,),
        attempt=notice.sends + 1,
        taken_at=now,
        text=texts.notice(notice.kind, notice.data),
        markup=notice.data.get("markup") or texts.buttons(notice.kind, notice.data, notice.game_id),
        reply_to=guess if guess is not None and guess > 0 else None,
        guess_ids=guesses_of([notice]),
        edits=notice.data.get("edits"),
        document=_document(notice),
        picture=ResultCard.read(notice.data["card"]) if notice.kind == _PICTURE and can_draw() else None,
        celebrates=_is_win(notice),
    )


def _is_win(notice: Notice) -> bool:
    """Return whether a notice announces a win in a private chat. Telegram allows message effects only there."""
    if notice.kind == "ended":  # a daily's arrives at midnight, long after the win was celebrated
        won = notice.data.get("you_won") and not notice.data.get("day")
    else:
        won = notice.kind == "daily_done" and notice.data.get("cracked")
    return notice.chat_id > 0 and bool(won)


def guesses_of(told: Sequence[Notice]) -> tuple[str, ...]:
    """The guesses whose results these notices are."""
    return tuple(notice.guess_id for notice in told if notice.guess_id is not None)


def _document(notice: Notice) -> Document | None:
    if notice.kind != _DOCUMENT:
        return None
    packed = notice.data.get("packed")
    content = notice.data["content"].encode() if packed is None else gzip.decompress(base64.b64decode(packed))
    return Document(notice.data["name"], content)


def _merged(
    message: Outgoing, first: Notice, notice: Notice, text: Html | None, markup: Markup
) -> Outgoing | None:
    """``message`` with one more notice in it, or None when it has to wait for the next.

    Args:
        text: None when the message says it already.
    """
    longer = message.text if text is None else Html(f"{message.text}{_GAP}{text}")
    alike = (notice.thread_id, notice.sends) == (first.thread_id, first.sends)
    apart = notice.kind in _FILES or notice.data.get("edits") is not None
    if not alike or apart or not fits(longer):
        return None
    return message._replace(
        ids=(*message.ids, notice.id),
        guess_ids=message.guess_ids + guesses_of([notice]),
        text=longer,
        markup=markup,
        reply_to=None,
        celebrates=message.celebrates or _is_win(notice),
    )
