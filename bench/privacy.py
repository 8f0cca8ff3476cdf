"""Other players' latency while a long history is exported or deleted.

`python -m bench.privacy` runs a swarm on each database, while a player with 200,000 guesses requests both. The work is
paused repeatedly, so that other load on the machine affects both sides of the comparison alike.
"""

from __future__ import annotations

import argparse
import asyncio
import sys
import time
from collections.abc import AsyncIterator, Sequence
from typing import Any, NamedTuple

from rich.console import Console
from sqlalchemy import Connection, delete, insert, select

from bench.admission import databases
from bench.growth.filling import LAST_MESSAGE, fill, somebody
from bench.rig import Line, Section
from codemojex.background import runtime
from codemojex.local.telegram import Person
from codemojex.play.people.players import is_known
from codemojex.play.privacy.requests import RequestKind
from codemojex.store.engine import Store, open_store
from codemojex.store.schema import requests
from codemojex.swarm.command import LiveTable
from codemojex.swarm.options import SwarmOptions
from codemojex.swarm.players import Players
from codemojex.swarm.report import Latency
from codemojex.swarm.running import swarm
from codemojex.swarm.system import System

GUESSES, RATE, TURN_S, TURNS = 200_000, 30.0, 20.0, 5
_LOOK_S = 0.1
_ASKED = {
    RequestKind.EXPORT: ("/privacy export", "exported"),
    RequestKind.FORGET: ("/privacy forget yes", "forgotten"),
}
# Of each guess there is so much to do: the guess, a tenth of a game, of its end, of its card.
_ROWS = {RequestKind.EXPORT: 1.2, RequestKind.FORGET: 1.1}

Span = tuple[float, float]  # from and to, seconds of the machine's clock
Row = dict[str, Any]


class Waits(NamedTuple):
    """How long others waited for their answers in the pauses of some work, and while it went on.

    Attributes:
        worked_s: how long that was.
        rows: how much was done by then; None: everything.
    """

    usual: Latency
    meanwhile: Latency
    worked_s: float
    rows: int | None


class Veteran:
    """Somebody with a long past, who asks for it and then to be forgotten.

    Args:
        turn_s: how long a request is worked on before it is held up for half as long.
        turns: how often at most.
    """

    def __init__(self, store: Store, id: int, turn_s: float, turns: int) -> None:
        self.waits: dict[RequestKind, Waits] = {}
        self._store = store
        self._id = id
        self._turn_s = turn_s
        self._turns = turns

    async def ask(self, system: System, crowd: Players) -> None:
        """Ask for both, one after the other, and see how long others wait for their answers."""
        person = system.telegram.person("Zed", self._id, "en", known=True)
        world = system.telegram.world
        world.counters.past(world.chats[self._id].box, LAST_MESSAGE)
        await asyncio.sleep(self._turn_s)  # processes that have just started answer late
        for kind in RequestKind:
            worked: list[Span] = []
            rested: list[Span] = []
            held = None
            while not worked or (held is not None and len(worked) < self._turns):
                began = time.time()
                await asyncio.sleep(self._turn_s / 2)
                rested.append((began, time.time()))
                held = await self._go_on(person, kind, held)
                worked.append((rested[-1][1], time.time()))
            worked_s = sum(end - begin for begin, end in worked)
            rows = None if held is None else held["rows"]
            self.waits[kind] = Waits(_latency(crowd, rested), _latency(crowd, worked), worked_s, rows)
        if held is not None:  # whoever is half forgotten has to be known as such
            await self._store.transact(lambda tx: _resume(tx, held))

    async def _go_on(self, person: Person, kind: RequestKind, held: Row | None) -> Row | None:
        """Have a request worked on for a while, from where it was; how far it is, None when it is done."""
        if held is not None and not await self._store.transact(lambda tx: _resume(tx, held)):
            return None
        until, before = time.monotonic() + self._turn_s, len(person.inbox)
        await person.say(None, _ASKED[kind][0])
        await person.heard(lambda _: True, since=before)
        files = None
        # Asked again and again: nothing here is told of a page.
        while (row := await self._store.read(_request)) is not None:
            if time.monotonic() > until:
                # What is read for a file is lost until the file is there.
                if kind is RequestKind.FORGET or files not in (None, row["files"]):
                    return await self._store.transact(_hold)
                files = row["files"]
            await asyncio.sleep(_LOOK_S)
        return None


def _request(tx: Connection) -> Row | None:
    row = tx.execute(select(requests)).mappings().one_or_none()
    return None if row is None else dict(row)


def _hold(tx: Connection) -> Row | None:
    row = _request(tx)
    tx.execute(delete(requests))
    return row


def _resume(tx: Connection, held: Row) -> bool:
    """Put a held request back. Return False if a page that was in flight has since deleted the player."""
    if not is_known(tx, held["player_id"]):
        return False
    tx.execute(insert(requests), held)
    return True


def _latency(crowd: Players, during: Sequence[Span]) -> Latency:
    """From guess to answer, of what was sent in these moments; who has no answer waits still."""
    now = time.time()
    waits = [
        (guess.answered_at or now) - guess.sent_at
        for guess in crowd.guesses.values()
        if any(begin <= guess.sent_at < end for begin, end in during)
    ]
    found = Latency.of(waits)
    if found is None:
        raise RuntimeError("nobody has guessed: the turns are too short for the rate")
    return found


async def privacy(
    guesses: int = GUESSES, rate: float = RATE, turn_s: float = TURN_S, turns: int = TURNS
) -> AsyncIterator[Section]:
    """For each database: how long others wait for an answer meanwhile, beside how long they wait otherwise."""
    with databases() as found:
        for name, url in found.items():
            yield await _on(name, url, guesses, rate, turn_s, turns)


async def _on(name: str, url: str, guesses: int, rate: float, turn_s: float, turns: int) -> Section:
    store = open_store(url)
    try:
        others = guesses // 2
        await fill(store, 0, others)
        await fill(store, others, others + guesses, owner=others)
        veteran = Veteran(store, somebody(others), turn_s, turns)
        options = SwarmOptions(rate=rate, seconds=turn_s, database=url)
        with LiveTable(Console(stderr=True), f"{name}, {rate:g} guesses a second") as watch:
            report = await swarm(options, watch, veteran.ask)
    finally:
        await store.aclose()
    lines, took = [], []
    for kind, waits in veteran.waits.items():
        done = _ASKED[kind][1]
        for share in ("p50", "p99"):
            before, now = getattr(waits.usual, share), getattr(waits.meanwhile, share)
            lines.append(Line(f"{share} during pauses", before, 1.0))
            lines.append(Line(f"{share} while {guesses:,} guesses are {done}", now, now / before))
        whole = 1.0 if waits.rows is None else guesses * _ROWS[kind] / waits.rows
        took.append(f"{done} in {waits.worked_s * whole / 60:,.1f} minutes")
    return Section(
        f"Export and deletion, {name}",
        f"Latency for other players at {rate:g} guesses/s, while one player's long history is exported or deleted.",
        "ms",
        lines,
        "`python -m bench.privacy` runs only this benchmark. "
        f"The export or deletion runs for at least {turn_s:g} s and then pauses for half as long, "
        f"for up to {turns} cycles. At the measured rate, "
        f"the whole history is {' and '.join(took)}. "
        + (f"BROKEN: {'; '.join(report.broken)}." if report.broken else "The audit was clean."),
    )


async def main() -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser("python -m bench.privacy", description=(__doc__ or "").split("\n")[0])
    parser.add_argument("--guesses", type=int, default=GUESSES, help="of whoever asks, a multiple of 200")
    parser.add_argument("--rate", type=float, default=RATE, help="guesses a second of the others")
    parser.add_argument("--turn", type=float, default=TURN_S, help="seconds of work before each pause")
    parser.add_argument("--turns", type=int, default=TURNS, help="of work, at most")
    asked = parser.parse_args()
    async for section in privacy(asked.guesses, asked.rate, asked.turn, asked.turns):
        print(section.markdown(), "\n", flush=True)


if __name__ == "__main__":
    sys.exit(runtime.run(main))
