"""The exceptions that emq raises. All derive from :class:`EmqError`.

Two of them say what a caller may assume after a connection failure:

* :class:`NotSent`: no part of the command left this process, so nothing happened.
* :class:`Uncertain`: the command was sent but a reply is missing, so it may or may not have run.

Enqueueing is idempotent, so after either one it is safe to send the same ids again.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

from .integration import hide_secrets

if TYPE_CHECKING:
    from .app.prepared import PreparedCall
    from .results import Refused, Settlement, Verdict


class Picklable(Exception):
    """An exception that can be pickled, whatever arguments its constructor takes."""

    def __reduce__(self) -> tuple[Any, ...]:
        """Make unpickling bypass the constructor, which pickle would otherwise call with only the message."""
        return _rebuild_error, (type(self), self.args, dict(self.__dict__))


def _rebuild_error(kind: type[Picklable], args: tuple[Any, ...], attributes: dict[str, Any]) -> Picklable:
    error = kind.__new__(kind, *args)
    error.__dict__.update(attributes)
    return error


def reason_of(error: BaseException) -> str:
    """Return an error's message, without the retry advice that `Uncertain` appends."""
    return (error.reason if isinstance(error, Uncertain) else str(error)) or type(error).__name__


class EmqError(Picklable):
    """The base class of emq's exceptions."""

    def __init__(self, *args: object) -> None:
        super().__init__(*args)
        hide_secrets()


class MalformedId(EmqError, ValueError):
    """An id is not three capital letters followed by a 63-bit number in 11 base62 digits. Nothing was sent."""


class MalformedQueue(EmqError, ValueError):
    """A queue name is not 1-128 characters from ``A-Za-z0-9._-``, or is the reserved name ``emq``."""


class MalformedPayload(EmqError, TypeError):
    """A payload is not ``bytes`` or ``str``. Nothing was sent."""


class MalformedArgument(EmqError, ValueError):
    """An argument is invalid, such as a number out of range. The message names the argument. Nothing was sent."""


class MalformedUrl(EmqError, ValueError):
    """A server URL is invalid. The message explains how to fix the URL and never includes a password."""


class EmptyPipeline(EmqError, ValueError):
    """A batch method was called with no items."""


class NotSent(EmqError):
    """No part of the command left this process, so nothing happened. It is safe to retry."""


class Closed(NotSent):
    """The connector is closed or belongs to another event loop. Open a new connector with ``emq.connect``."""


class Unreachable(NotSent):
    """The server could not be reached, so nothing was sent."""


_RETRY_ADVICE = (
    "An enqueue is safe to retry with the same ids; jobs from a lost claim return when their leases expire."
)


class Uncertain(EmqError):
    """The connection failed after the command was sent and before all replies were read.

    Retrying an enqueue with the same ids is safe: jobs that were already added return ``duplicate``.
    If the reply to a claim is lost, its jobs return to the queue when their leases expire.

    Args:
        cause: what failed.
        reason: a short form of ``cause``. If it is passed, ``cause`` is used as the whole message.

    Attributes:
        verdicts: the result of each enqueued item, in input order; ``None`` where it is unknown.
        settlements: the result of each completion, in the same form as ``verdicts``.
        replies: the raw replies, for callers of :meth:`emq.Connector.flush`.
        reason: the error message without the advice on what to do next.
    """

    def __init__(
        self, cause: str, *, verdicts: Sequence[Any] = (), replies: Sequence[Any] = (), reason: str = ""
    ) -> None:
        self.cause = cause
        self.verdicts: list[Verdict | None] = list(verdicts)
        self.settlements: list[Settlement | Refused | None] = list(verdicts)
        self.replies: list[Any] = list(replies)
        outcomes = self.verdicts or self.replies
        known_count = len(outcomes) - outcomes.count(None)
        self.reason: str = reason or (
            f"{cause}; {known_count} of {len(outcomes)} outcomes are known" if len(outcomes) > 1 else cause
        )
        super().__init__(f"{self.reason}. {_RETRY_ADVICE}" if outcomes and not reason else cause)


class NotLanded(EmqError):
    """A buffer has stopped, and some of its calls are not known to be on the server; see `emq.App.buffer`.

    Once the cause is corrected, ``app.enqueue_many(error.calls)`` sends every call that was passed to ``add`` and
    may be missing. If the error has ended a loop, the rest of that loop's input must still be added. The calls keep
    their ids, so one that has landed creates no second job while its id is remembered: until five minutes after it
    completes, by default. If a task must never run twice, leave out its calls that are ``uncertain``.

    Attributes:
        calls: those calls, in the order in which they were added. A pickled copy of the error has none.
        refused: the server's latest refusal of each of those calls that it has refused, by the call's id.
        uncertain: the ids of those calls that may be on the server, for example because a reply was lost. The other
            calls are certainly not there.
    """

    calls: Sequence[PreparedCall[Any]] = ()

    def __init__(
        self,
        reason: str,
        calls: Sequence[PreparedCall[Any]],
        *,
        refused: Mapping[str, Refused],
        uncertain: frozenset[str],
    ) -> None:
        super().__init__(f"{len(calls):,} of the buffer's calls are not known to have landed: {reason}")
        self.add_note("Later, app.enqueue_many(error.calls) can send them, but not the rest of your input.")
        self.calls = calls
        self.refused = refused
        self.uncertain = uncertain

    def __reduce__(self) -> tuple[Any, ...]:
        """Leave out the calls, because they refer to a connection, which cannot be pickled."""
        attributes = {name: value for name, value in vars(self).items() if name != "calls"}
        return _rebuild_error, (type(self), self.args, attributes)


class ServerRefused(EmqError):
    """The server replied with an error, or emq rejected a malformed id or payload before sending it.

    Attributes:
        code: the first word of the error reply, such as ``OOM`` or ``NOPERM``. For an item that emq rejected before
            sending, the code is ``kind``, ``payload`` or ``size``. A value above the server's limit is ``size`` too.
        message: the rest of the reply.
        handles: if `emq.App.enqueue_many` raised the error, the handle of each call, in order. A handle's ``refused``
            is ``None`` if its call was enqueued. A pickled copy of the error has no handles.
    """

    handles: Sequence[Any] = ()

    def __init__(self, code: str, message: str) -> None:
        super().__init__(f"{code} {message}".rstrip())
        self.code = code
        self.message = message

    def __reduce__(self) -> tuple[Any, ...]:
        """Leave out the handles, because they refer to a connection, which cannot be pickled."""
        attributes = {name: value for name, value in vars(self).items() if name != "handles"}
        return _rebuild_error, (type(self), self.args, attributes)


class HandshakeRefused(ServerRefused, Unreachable):
    """The server refused a new connection (``NOAUTH``, ``WRONGPASS``, ``LOADING`` ...): nothing was sent."""


class WrongKind(ServerRefused):
    """A script rejected an id outside the JOB namespace (``EMQKIND``)."""


class VersionMismatch(EmqError):
    """The server's queues use another protocol version, and writing to them would corrupt them.

    Attributes:
        got: the value of ``{emq}:version``.
    """

    def __init__(self, got: str, expected: str) -> None:
        super().__init__(
            f"this server's queues use protocol {got!r}, but this emq uses {expected!r}: "
            "use a matching emq version, or another server or database number"
        )
        self.got = got


class Gone(EmqError):
    """The job no longer exists because it was completed or removed."""


class Cancelled(Gone):
    """The job whose result was requested has been cancelled."""


class Died(EmqError):
    """The job whose result was requested failed permanently and is a dead letter.

    This exception is distinct from :class:`Dead`, so a handler that awaits another job's result does not dead-letter
    its own job when that job fails.

    Attributes:
        reason: the error of its last attempt.
    """

    def __init__(self, id: str, reason: str) -> None:
        super().__init__(f"{id} is dead: {reason}" if reason else f"{id} is dead")
        self.reason = reason


class ResultError(EmqError):
    """A task's job completed, but its return value could not be stored or does not match the return annotation."""


class ProcessDied(EmqError):
    """The child process of a task crashed or did not start. This counts as one failed attempt for that job only."""


class Stale(EmqError):
    """The fencing token is out of date: the job was claimed again or settled. Stop working on it."""


class NotActive(EmqError):
    """The job is not active: its expired lease was reaped, or it is scheduled or dead. Stop working on the job."""


class WrongState(EmqError):
    """The job or queue is in the wrong state for this operation. Nothing was changed."""


class Locked(EmqError):
    """The job cannot be removed now, because another client's worker has locked it."""


class LeaseLost(EmqError):
    """The job's lease expired or could not be extended. Stop working on the job, and do not write its results."""


class NodeLapsed(EmqError):
    """An id cannot be minted, because the lease on the minter's node id has expired.

    This is raised only for a node id that was set with ``until``.
    """


class NoNode(EmqError):
    """All node ids are leased by other processes. `emq.connect` logs this error, and uses a random node id."""


class NoNative(EmqError):
    """Native commands were required but are missing, or the module could not be built or loaded."""


class NoServer(EmqError):
    """No server program could be found or started for the embedded queue."""


class OutboxError(EmqError):
    """The outbox table cannot be used. The message says what to do about it."""
