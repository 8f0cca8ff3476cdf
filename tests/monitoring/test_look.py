"""`Probe` runs one check at a time, caches its result, and limits how long callers wait."""

from __future__ import annotations

import asyncio
import re
import time

import pytest

from codemojex.monitoring import prober as looking
from codemojex.monitoring.prober import Probe


class Server:
    """A fake server that returns its request count, and hangs or fails on demand."""

    def __init__(self) -> None:
        self.asked = 0
        self.free = asyncio.Event()
        self.free.set()
        self.broken = False

    async def ask(self) -> int:
        self.asked += 1
        await self.free.wait()
        if self.broken:
            raise OSError("it is away")
        return self.asked


@pytest.fixture(autouse=True)
def _hurry(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(looking, "FRESH_S", 0.2)
    monkeypatch.setattr(looking, "PATIENCE_S", 0.3)


async def test_many_askers_are_one_question(monkeypatch):
    # Keep the result fresh for the whole test.
    monkeypatch.setattr(looking, "FRESH_S", 600)
    server = Server()
    look = Probe(server.ask, str)

    await asyncio.gather(*(look.refresh() for _ in range(100)))
    await look.refresh()

    assert (look.found, look.trouble, server.asked) == (1, "", 1)


async def test_an_answer_that_is_not_fresh_any_more_is_asked_for_again():
    server = Server()
    look = Probe(server.ask, str)
    await look.refresh()

    await asyncio.sleep(0.25)
    await look.refresh()

    assert (look.found, server.asked) == (2, 2)


async def test_a_server_that_hangs_is_asked_once_however_many_want_to_know():
    server = Server()
    look = Probe(server.ask, str)
    await look.refresh()
    server.free.clear()
    await asyncio.sleep(0.25)

    began = time.monotonic()
    await asyncio.gather(*(look.refresh() for _ in range(50)))
    for _ in range(50):
        await look.refresh()

    # All callers share one timeout instead of each waiting for its own.
    assert time.monotonic() - began < 10
    assert server.asked == 2
    assert look.found is None
    assert re.fullmatch(r"no response for \d+ s", look.trouble)
    assert look.good_at is not None

    # A late response still updates the result.
    server.free.set()
    await asyncio.sleep(0.01)

    assert (look.found, look.trouble) == (2, "")
    await look.close()


async def test_an_error_is_explained_until_there_is_an_answer():
    server = Server()
    look = Probe(server.ask, lambda error: f"explained: {error}")
    server.broken = True

    await look.refresh()
    assert (look.found, look.trouble, look.good_at) == (None, "explained: it is away", None)
    server.broken = False
    await asyncio.sleep(0.25)
    await look.refresh()
    assert (look.found, look.trouble) == (2, "")


async def test_closing_gives_up_the_question_on_its_way():
    server = Server()
    server.free.clear()
    look = Probe(server.ask, str)
    asking = asyncio.create_task(look.refresh())
    await asyncio.sleep(0.01)

    await look.close()

    await asking
    assert look.found is None
