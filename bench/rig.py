"""Shared benchmark tools: a private server, alternating contenders, medians and ratios.

Absolute numbers are noisy. Contenders therefore alternate within a run, each result is the median of its rounds, and
comparisons are ratios to the first contender of the same run or round.
"""

from __future__ import annotations

import asyncio
import contextlib
import shutil
import statistics
import tempfile
from collections.abc import AsyncIterator, Awaitable, Callable
from dataclasses import dataclass
from pathlib import Path

import emq
from emq.embedded.server import EmbeddedServer

Round = Callable[[], Awaitable[float]]

_REST_S = 0.05


@dataclass(frozen=True, slots=True)
class Line:
    """One contender's result.

    Attributes:
        name: what was measured.
        figure: the median of its rounds, in the bench's unit.
        ratio: to the first contender of the run.
    """

    name: str
    figure: float
    ratio: float


@dataclass(frozen=True, slots=True)
class Section:
    """One question and its answer.

    Attributes:
        title, question: what was asked.
        unit: of the figures, like "jobs/s".
        lines: the contenders, the base of the ratios first.
        note: what a reader must know to believe the figures.
    """

    title: str
    question: str
    unit: str
    lines: list[Line]
    note: str = ""

    def markdown(self) -> str:
        """The section as it stands in bench/README.md."""
        rows = [f"| {line.name} | {_shown(line.figure)} | {line.ratio:.2f} |" for line in self.lines]
        head = [f"## {self.title}", "", self.question, "", f"| | {self.unit} | ratio |", "|---|---:|---:|"]
        return "\n".join([*head, *rows, *(["", self.note] if self.note else [])])


def _shown(figure: float) -> str:
    return f"{figure:,.0f}" if figure >= 100 else f"{figure:.2f}"


@contextlib.asynccontextmanager
async def server() -> AsyncIterator[str]:
    """The URL of a fresh embedded server that keeps nothing on disk."""
    folder = Path(tempfile.mkdtemp(prefix="emq-bench-"))
    started = await EmbeddedServer.start(folder, persist=False)
    try:
        yield started.url
    finally:
        await started.stop()
        shutil.rmtree(folder, ignore_errors=True)


async def compare(contenders: dict[str, Round], rounds: int) -> list[Line]:
    """Let the contenders take turns; each round returns one figure, and a ratio is that of the medians."""
    figures: dict[str, list[float]] = {name: [] for name in contenders}
    for _ in range(rounds):
        for name, one in contenders.items():
            figures[name].append(await one())
            await asyncio.sleep(_REST_S)
    medians = {name: statistics.median(found) for name, found in figures.items()}
    base = next(iter(medians.values()))
    return [Line(name, figure, figure / base) for name, figure in medians.items()]


async def server_name(url: str) -> str:
    """Return a server's name and version."""
    async with emq.connect(url) as conn:
        info = await conn.command("INFO", "server")
    fields = dict(line.split(":", 1) for line in bytes(info).decode().splitlines() if ":" in line)
    version = fields.get("valkey_version") or fields["redis_version"]
    return f"{fields.get('server_name', 'redis').capitalize()} {version}"
