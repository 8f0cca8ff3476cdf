"""`Route`: what the calls that one sender makes have in common."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from .. import sync
from ..ids import unix_ms
from ..queue.due_times import with_due_time
from ..queue.lane_names import with_name
from ..queue.send_options import SendOptions
from ..support.trace_context import with_trace
from .context import AppContext

if TYPE_CHECKING:
    from .app_task import AppTask


@dataclass(slots=True, eq=False)
class Route:
    """A task, with the options that were passed to `emq.AppTask.using`."""

    task: AppTask[..., ..., Any]
    context: AppContext
    options: SendOptions
    transaction: object = None
    chosen_queue: str | None = None
    lane_name: str = ""

    @property
    def queue_name(self) -> str:
        """The name of the queue that receives the calls."""
        return self.chosen_queue or self.task.queue_name

    def queue(self) -> sync.Queue:
        """Return the queue that receives the calls."""
        return self.context.queue(self.chosen_queue or self.task.queue_name)

    def encode(self, args: tuple[object, ...], kwargs: Mapping[str, object]) -> str:
        """Return the payload of a call with its lane's name, but without a stamp or a trace context."""
        payload = self.task.arguments.encode(args, kwargs)
        return with_name(payload, self.lane_name) if self.lane_name else payload

    def payload(self, args: tuple[object, ...], kwargs: Mapping[str, object]) -> str:
        """Return the payload of a call, with its lane's name, the app's stamp and what the context adds."""
        context = self.context
        return with_trace(context.with_stamp(self.encode(args, kwargs), context.stamp))


class DelayedRoute(Route):
    """A route whose jobs are due at a given time or after a delay, which includes that of debouncing."""

    __slots__ = ()

    def due_ms(self) -> int:
        """Return when a job that is sent now will be due."""
        options = self.options
        if options.at_ms is not None:
            return options.at_ms
        return unix_ms() + (options.delay_ms or options.debounce_ms or 0)

    def payload(self, args: tuple[object, ...], kwargs: Mapping[str, object]) -> str:
        payload = with_due_time(self.encode(args, kwargs), self.due_ms())
        return with_trace(self.context.with_stamp(payload, self.context.stamp))
