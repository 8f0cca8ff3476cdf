"""Check that every guess that was sent was admitted once, scored once and delivered."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

from sqlalchemy import exists, func, select

from codemojex.play.admission.updates import HELD_MARKER, held_updates
from codemojex.play.outbox.outbox import ANSWER_LOST, MAX_SENDS
from codemojex.store import schema
from tests.faults.crowd import Sent, rows_of
from tests.faults.stage import Stage
from tests.support.waiting import until


@dataclass(frozen=True, slots=True)
class Findings:
    """The fate of a set of guesses.

    Attributes:
        guesses: how many were sent.
        lost: those that were neither refused nor delivered, with the stage that each reached.
        doubled: admitted more than once, or under two messages.
        repeated: the result messages that a chat received again, with identical text.
        redelivered: the guesses in those messages.
        thrice: the messages that arrived more than twice.
        unconfirmed: the guesses whose result never appeared, because both attempts to send it were lost.
        refused: the guesses that the rules did not admit, for example because their game had ended.
    """

    guesses: int
    lost: dict[Sent, str] = field(default_factory=dict)
    doubled: dict[Sent, str] = field(default_factory=dict)
    repeated: list[str] = field(default_factory=list)
    redelivered: set[Sent] = field(default_factory=set)
    thrice: list[str] = field(default_factory=list)
    unconfirmed: list[Sent] = field(default_factory=list)
    refused: list[Sent] = field(default_factory=list)

    @property
    def broken(self) -> list[str]:
        """One line for each violation of a guarantee."""
        ends = [*self.lost.items(), *self.doubled.items()]
        return [*(f"{guess} {end}" for guess, end in ends), *self.thrice]


async def wait_until_delivered(stage: Stage, sent: list[Sent], within_s: float = 120.0) -> None:
    """Wait until each of these guesses is scored and delivered, or refused."""
    guesses, notices = schema.guesses.c, schema.notices.c
    given_up = exists().where(notices.guess_id == guesses.id, notices.failure.is_not(None))
    pending_count = select(func.count()).where(guesses.told_at.is_(None), ~given_up)

    async def delivered() -> bool:
        # Poll only cheap queries: reading thousands of guesses ten times a second would disturb the system.
        if await _count_pending_updates(stage):
            return False
        return not (await stage.store.read(lambda tx: rows_of(tx, pending_count)))[0][0]

    try:
        await until(delivered, "every guess is delivered", within_s=within_s)
    except AssertionError as error:
        left = await unfinished_guesses(stage, sent)
        raise AssertionError(f"{error}: {len(left)} are not: {list(left.items())[:5]}") from None
    left = await unfinished_guesses(stage, sent)
    assert left == {}, f"{len(left)} are not delivered: {list(left.items())[:5]}"


async def unfinished_guesses(stage: Stage, sent: list[Sent]) -> dict[Sent, str]:
    """Return the guesses that are neither delivered nor refused, with the stage that each reached."""
    admitted, outcomes = await _rows(stage, sent)
    found = {}
    for guess in sent:
        rows = admitted.get((guess.chat_id, guess.message_id), [])
        outcome = outcomes.get((guess.chat_id, guess.message_id))
        if rows and any(row.told_at is None or row.scored_at is None for row in rows):
            found[guess] = "is scored" if rows[0].scored_at else "is admitted"
        elif not rows and outcome != "refused":
            found[guess] = f"is {outcome or 'not received'}"
    return found


async def findings(stage: Stage, sent: list[Sent], baseline: Mapping[int, int] | None = None) -> Findings:
    """Compare the database with the chats' messages. Call it once the system is idle.

    Args:
        baseline: each chat's number of earlier events to skip (see `inbox_sizes`). None skips nothing.
    """
    admitted, _ = await _rows(stage, sent)
    found = Findings(len(sent), await unfinished_guesses(stage, sent))
    for guess in sent:
        rows = admitted.get((guess.chat_id, guess.message_id), [])
        if len(rows) > 1:
            found.doubled[guess] = f"is stored {len(rows)} times"
        elif not rows and guess not in found.lost:
            found.refused.append(guess)
    unconfirmed = await _unconfirmed(stage)
    for chat_id in sorted({guess.chat_id for guess in sent}):
        if chat_id < 0:
            continue  # a group's board is edited, and shows only the latest guesses
        texts, edits = await _texts(stage, chat_id, (baseline or {}).get(chat_id, 0))
        mine = [guess for guess in sent if guess.chat_id == chat_id]
        shown = "\n".join([*texts, *edits])
        results = [text for text in texts if any(guess.symbols in text for guess in mine)]
        for text, times in Counter(results).items():
            found.repeated.extend([text] * (times - 1))
            if times > 1:
                found.redelivered.update(guess for guess in mine if guess.symbols in text)
            if times > 2:
                found.thrice.append(f"{chat_id} received {times} times: {text!r:.80}")
        for guess in mine:
            rows = admitted.get((chat_id, guess.message_id), [])
            if rows and guess.symbols not in shown:
                if rows[0].id in unconfirmed:
                    found.unconfirmed.append(guess)
                else:
                    found.lost[guess] = "is not shown"
    return found


async def _unconfirmed(stage: Stage) -> set[str]:
    """Return the guesses that count as delivered because their last send attempt got no response."""
    notices = schema.notices.c
    query = select(notices.guess_id).where(notices.failure == ANSWER_LOST, notices.sends >= MAX_SENDS)
    return {row.guess_id for row in await stage.store.read(lambda tx: rows_of(tx, query))}


async def inbox_sizes(stage: Stage, chats: Iterable[int]) -> dict[int, int]:
    """Return the number of events in each chat so far."""
    return {chat_id: len(await stage.control("GET", _inbox(chat_id))) for chat_id in chats}


async def _texts(stage: Stage, chat_id: int, since: int) -> tuple[list[str], list[str]]:
    """Return the texts of the bot's messages in a chat, and those of its edits, which may legitimately repeat."""
    events = await stage.control("GET", f"{_inbox(chat_id)}?since={since}")
    sent, edited = (
        [event["text"] for event in events if event["kind"] == kind and event["text"]]
        for kind in ("message", "edited")
    )
    return sent, edited


def _inbox(chat_id: int) -> str:
    return f"people/{chat_id}/inbox" if chat_id > 0 else f"groups/{chat_id}/inbox"


async def _rows(
    stage: Stage, sent: list[Sent]
) -> tuple[dict[tuple[int, int], list[Any]], dict[tuple[int, int], str]]:
    """Return the guess rows and the update outcomes of these messages, by (chat id, message id)."""
    guesses, updates = schema.guesses.c, schema.updates.c
    ids = sorted({guess.message_id for guess in sent})
    low, high = (ids[0], ids[-1]) if ids else (0, -1)
    chats = sorted({guess.chat_id for guess in sent})

    def read_rows(tx: Any) -> Any:
        columns = guesses.id, guesses.chat_id, guesses.message_id, guesses.scored_at, guesses.told_at
        mine = select(*columns).where(guesses.chat_id.in_(chats), guesses.message_id.between(low, high))
        seen = select(updates.chat_id, updates.message_id, updates.outcome).where(
            updates.chat_id.in_(chats), updates.message_id.between(low, high)
        )
        return rows_of(tx, mine), rows_of(tx, seen)

    rows, outcomes = await stage.store.read(read_rows)
    admitted: dict[tuple[int, int], list[Any]] = {}
    for row in rows:
        admitted.setdefault((row.chat_id, row.message_id), []).append(row)
    return admitted, {(row.chat_id, row.message_id): row.outcome for row in outcomes}


async def wait_until_idle(stage: Stage, within_s: float = 90.0) -> None:
    """Wait until no update and no notice is pending."""
    notices = schema.notices.c
    pending = (
        select(notices.kind, notices.chat_id, notices.sends, notices.created_at, notices.sending_at)
        .where(notices.sent_at.is_(None), notices.failure.is_(None))
        .limit(5)
    )

    async def pending_work() -> tuple[int, list[Any]]:
        updates = await _count_pending_updates(stage)
        return updates, await stage.store.read(lambda tx: rows_of(tx, pending))

    async def is_idle() -> bool:
        return not any(await pending_work())

    try:
        await until(is_idle, "the system is idle", within_s=within_s)
    except AssertionError as error:
        updates, examples = await pending_work()
        raise AssertionError(
            f"{error}: {updates} updates are pending, and notices such as {examples}"
        ) from None


async def _count_pending_updates(stage: Stage) -> int:
    """Count the updates at Telegram, and those that the bot has acknowledged but holds for a locked player."""
    at_telegram = (await stage.control("GET", "health"))["pending"]  # first, because updates leave from there
    return at_telegram + len(await stage.store.read(held_updates))


async def count_resent(stage: Stage) -> int:
    """Count the notices that were sent more than once."""
    query = select(func.count()).where(schema.notices.c.sends > 1)
    return int((await stage.store.read(lambda tx: rows_of(tx, query)))[0][0])


async def count_quarantined(stage: Stage) -> int:
    """Count the quarantined updates. Their table also stores the held updates."""
    query = select(func.count()).where(schema.poison.c.error != HELD_MARKER)
    return int((await stage.store.read(lambda tx: rows_of(tx, query)))[0][0])
