"""`Batching`: how a worker serves the queue of a batch task."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..app.annotations import resolve_parameters
from ..app.job import HeldJob
from ..errors import MalformedArgument
from . import handlers
from .handlers import BatchHandler, Work
from .options import Middleware


@dataclass(frozen=True, slots=True)
class Batching:
    """The options of a batch task, which `emq.App.batch` describes, and its handler.

    Attributes:
        fits: returns whether a payload is a call of that task. Any other job in its queue gets a call of its own.
        run: the handler for the task's jobs.
    """

    size: int
    wait_ms: int
    concurrency: int
    fits: Callable[[bytes], bool]
    run: BatchHandler

    def work(
        self, run_other: Work, middleware: Sequence[Middleware], delay_of: Callable[[HeldJob], int]
    ) -> Work:
        """Return the function that runs each call in the queue. It passes another task's job to ``run_other``.

        Raises:
            MalformedArgument: a middleware is annotated to take one job.
        """
        for layer in middleware:
            if next(resolve_parameters(layer)).annotation is HeldJob:
                raise MalformedArgument(
                    f"a worker's middleware receives a list of jobs in the queue of a batch task, but {layer!r:.80} "
                    "takes one job; let it take either, or move it to emq.App(middleware=[...])"
                )
        run_batch = handlers.batch(self.run, [*map(keeping_outcomes, middleware)], delay_of)
        return lambda jobs: run_batch(jobs) if self.fits(jobs[0].payload) else run_other(jobs)


def keeping_outcomes(layer: Middleware) -> Middleware:
    """Wrap a batch task's middleware, so that a job for which it returns no outcome keeps the one from ``call_next``.

    Otherwise a forgotten ``return`` would complete the items that the task has rejected.
    """

    async def run(jobs: Sequence[HeldJob], call_next: Callable[..., Awaitable[object]]) -> object:
        outcomes: dict[str, object] = {}

        async def call_and_note(part: Sequence[HeldJob], *args: Any, **kwargs: Any) -> object:
            answer = await call_next(part, *args, **kwargs)
            outcomes.update(answer if isinstance(answer, Mapping) else {job.id: answer for job in part})
            return answer

        answer = await layer(jobs, call_and_note)
        return {**outcomes, **(answer or {})} if isinstance(answer, Mapping | None) else answer

    # The worker reads a middleware's module to tell the application's from emq's own; see `handlers.is_builtin`.
    run.__module__ = getattr(layer, "__module__", "")
    return run
