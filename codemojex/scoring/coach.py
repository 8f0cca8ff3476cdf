"""The coach: questions go into a queue of their own, and a worker counts what could be known.

Counting takes up to some seconds, so it has a queue and a thread of its own, and guesses are scored meanwhile. When a
worker dies, another one has its job as soon as the lease has lapsed; whoever writes the answer first has given it.

What the coach says, as data of a notice, from the guesses and the answers of one player.

Questions on their way into the queue. Their rows are the truth: each goes again under its own id until it has its
answer, and the queue calls what it still has a duplicate.
"""

from __future__ import annotations

import asyncio
import random
from collections.abc import Callable, Iterable, Sequence
from datetime import datetime
from functools import partial
from typing import Any

import structlog
from structlog.contextvars import bound_contextvars

import emq
from codemojex.background.retry import rest, worth_telling
from codemojex.game.candidates import Answer, Pegs, Total, everything
from codemojex.game.coaching import Fact, Placed, Turn, Verdict, consequence, review
from codemojex.game.scoring import IN_PLACE
from codemojex.logs import named
from codemojex.play import coaching
from codemojex.play.coaching import OpenQuestion, Told
from codemojex.play.outbox.outbox import Draft, NoticeRef
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.scoring.worker import RestartableWorker
from codemojex.store.clock import machine_time
from codemojex.store.engine import Store, StoreDown
from emq import mint

log = structlog.get_logger(__name__)

_AT_ONCE = 500
_EVERY_S = 5.0


class Questions:
    """Sends questions to the queue whenever somebody has asked, and now and then what was left behind.

    Args:
        lanes: of the coach's queue; a player's questions wait behind their own alone.
    """

    def __init__(self, lanes: GuessLanes, store: Store) -> None:
        self._lanes = lanes
        self._store = store
        self._stop = asyncio.Event()
        self._woken = asyncio.Event()

    def wake(self) -> None:
        """Somebody has asked."""
        self._woken.set()

    def stop(self) -> None:
        """Let `run` return."""
        self._stop.set()
        self._woken.set()

    async def run(self) -> None:
        """Send until `stop`; an outage is waited out."""
        failures = 0
        while not self._stop.is_set():
            self._woken.clear()
            try:
                await self._send()
                failures = 0
            except (StoreDown, emq.EmqError) as error:
                failures += 1
                if worth_telling(failures):
                    log.warning("questions to the coach wait for a server", error=str(error), times=failures)
            await rest(self._woken, _EVERY_S)

    async def _send(self) -> None:
        """Those beyond the first go when these are answered."""
        if jobs := await self._store.read(partial(coaching.waiting, limit=_AT_ONCE)):
            await self._lanes.enqueue_many(jobs)


def answered(asked: OpenQuestion, seed: str) -> Draft:
    """The answer to a question; it takes up to some seconds of work.

    Args:
        seed: the same gives the same answer.
    """
    question, dice = asked.question, random.Random(seed)
    turns = [_turn(asked, told) for told in asked.told]
    if not turns:
        kind, data = "coach_waits", {}
    elif question.helps:
        kind, data = "coach_helps", _help(asked.symbols, turns, dice)
    else:
        kind, data = "coach_reviews", _review(asked.symbols, turns, dice)
    if question.edits is not None:
        data["edits"] = question.edits
    return Draft(
        question.player_id,
        kind,
        data,
        thread_id=question.thread_id,
        player_id=question.player_id,
        game_id=question.game_id,
    )


def _turn(asked: OpenQuestion, told: Told) -> Turn:
    kind = asked.mode.spec.coach
    if kind is None:
        raise ValueError(f"the coach is not available in {asked.mode} mode")
    answer: Answer = Pegs(told.exact, told.misplaced) if kind is Pegs else Total(told.points)
    return Turn(tuple(asked.symbols.index(symbol) for symbol in told.symbols), answer)


def _help(symbols: str, turns: Sequence[Turn], dice: random.Random) -> dict[str, Any]:
    before = left = everything(len(symbols), len(turns[0].guess))
    for turn in turns:
        before, left = left, left.after(turn.guess, turn.answer)
    fact = consequence(left, before, turns, dice)
    return {"left": len(left), "fact": None if fact is None else _fact(symbols, fact)}


def _fact(symbols: str, fact: Fact) -> dict[str, Any]:
    if isinstance(fact, Placed):
        return {"symbol": symbols[fact.symbol], "place": fact.place + 1, "there": fact.there}
    return {"symbols": _written(symbols, fact.symbols), "number": fact.number}


def _review(symbols: str, turns: Sequence[Turn], dice: random.Random) -> dict[str, Any]:
    verdicts = review(len(symbols), turns, dice)
    return {"guesses": [_verdict(symbols, *each) for each in zip(turns, verdicts, strict=True)]}


def _verdict(symbols: str, turn: Turn, verdict: Verdict) -> dict[str, Any]:
    return {
        "symbols": _written(symbols, turn.guess),
        "before": verdict.before,
        "after": verdict.after,
        "skill": verdict.skill,
        "luck": verdict.luck,
        "cracked": turn.answer == _cracking(turn),
        "best": None if verdict.best is None else _written(symbols, verdict.best),
        "out": _written(symbols, verdict.ruled_out),
        "misplaced": [[symbols[symbol], place + 1] for symbol, place in verdict.misplaced],
        "against": None if verdict.against is None else verdict.against + 1,
    }


def _cracking(turn: Turn) -> Answer:
    """What is told of the code itself."""
    places = len(turn.guess)
    return Pegs(places, 0) if isinstance(turn.answer, Pegs) else Total(IN_PLACE * places)


def _written(symbols: str, numbers: Iterable[int]) -> str:
    return "".join(symbols[number] for number in numbers)


_BEAT_MS = 5_000  # this queue is mostly empty
_DOWN_MS = 5_000
_MOST_ATTEMPTS = 3  # a question that ends its worker each time is answered without counting


class CoachWorker:
    """Answers questions one after the other, players in turn.

    Args:
        announce: has chats woken that have something to be told.
    """

    def __init__(
        self,
        conn: emq.Connector,
        queue: str,
        store: Store,
        announce: Callable[[Sequence[NoticeRef]], None],
        clock: Callable[[], datetime] = machine_time,
    ) -> None:
        self._store = store
        self._announce = announce
        self._clock = clock
        options = emq.WorkerOptions(concurrency=1, batch=1, beat_ms=_BEAT_MS)
        self._worker = RestartableWorker(
            partial(emq.Worker, conn.queue(queue), self._answer, options=options)
        )

    @property
    def worker(self) -> emq.Worker:
        """The queue worker underneath, for its counters."""
        return self._worker.worker

    async def run(self) -> None:
        """Answer until `stop`; an outage of the queue or the database is waited out."""
        await self._worker.run()

    def stop(self) -> None:
        """Claim no more; `run` returns when the question in hand is answered."""
        self._worker.stop()

    async def _answer(self, job: emq.HeldJob) -> emq.Outcome:
        with bound_contextvars(**named(job=[job.id])):
            return await self._answer_or_wait(job)

    async def _answer_or_wait(self, job: emq.HeldJob) -> emq.Outcome:
        try:
            asked = await self._store.read(lambda tx: coaching.asked(tx, job.id))
            if asked is not None:
                draft = await self._count(asked, job)
                told = await self._store.transact(
                    lambda tx: coaching.answer(tx, job.id, draft, mint, self._clock())
                )
                self._announce(told)
        except StoreDown:
            return emq.Later(_DOWN_MS)
        return emq.DONE

    async def _count(self, asked: OpenQuestion, job: emq.HeldJob) -> Draft:
        """The answer; an apology where there is none to be had, so that nobody waits for ever."""
        if job.attempt <= _MOST_ATTEMPTS:
            try:
                return await asyncio.to_thread(answered, asked, job.id)
            except Exception as error:
                log.exception("a question to the coach has no answer", error=type(error).__name__)
        question = asked.question
        return Draft(
            question.player_id, "coach_fails", {}, question.thread_id, question.player_id, question.game_id
        )
