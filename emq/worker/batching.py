"""`Batching`: how a worker serves the queue of a batch task."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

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
        run_batch = handlers.batch(self.run, middleware, delay_of)
        return lambda jobs: run_batch(jobs) if self.fits(jobs[0].payload) else run_other(jobs)
