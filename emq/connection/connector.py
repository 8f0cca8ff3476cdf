"""The connection to the queue server as the rest of emq uses it: commands, scripts and batches of both.

A :class:`Connector` belongs to the event loop it was opened on; several may live in one process, on loops and
threads of their own.
"""

from __future__ import annotations

import asyncio
import contextlib
import functools
import logging
import math
from collections.abc import AsyncIterator, Callable, Coroutine, Generator, Sequence
from types import TracebackType
from typing import TYPE_CHECKING, Any, ParamSpec

from ..backoff import until_reached
from ..errors import Closed, EmptyPipeline, EmqError
from ..ids import set_node
from ..keys import OF_QUEUES, queue_of, slot
from ..nodes import NodeKeeper
from ..scripts import Script
from .delivery import Delivery, Frames, OnDemand
from .eviction import warn_of_eviction
from .migration import longest_wait_s
from .native import Executor, NativeSupport, Wire, fill, is_missing, on_each_primary, scan
from .resp import Call, Reply, ServerError, Word, checked, pack, pack_items, pack_script
from .subscription import Subscription, subscribe
from .urls import parse_url

if TYPE_CHECKING:
    from ..queue.jobs import Queue
    from .topology import Topology

P = ParamSpec("P")

_BLOCK_MARGIN_S = 5.0

log: logging.Logger = logging.getLogger("emq.connection")


REMEMBER_MS = 300_000
"""How long a completed job's id stays taken: a burst whose answer was lost is sent again within five minutes."""


class Connecting(Coroutine[Any, Any, "Connector"]):
    """A connector that is being opened: ``await`` it, or enter it with ``async with``, which closes it in the end."""

    def __init__(self, opening: Coroutine[Any, Any, Connector]) -> None:
        self._opening = opening
        self._conn: Connector | None = None

    def __await__(self) -> Generator[Any, None, Connector]:
        return self._opening.__await__()

    async def __aenter__(self) -> Connector:
        self._conn = await self._opening
        return self._conn

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        if self._conn is not None:
            await self._conn.close()

    if not TYPE_CHECKING:  # type checkers say it themselves

        def __getattr__(self, name: str) -> object:
            if hasattr(Connector, name):
                self._opening.close()  # or Python warns of it as well
                raise AttributeError(
                    f"this connector is not open and has no {name!r}: write `async with emq.connect(url) as conn:`, "
                    "or `conn = await emq.connect(url)`"
                )
            raise AttributeError(f"{type(self).__name__!r} object has no attribute {name!r}")

    # With these it is a coroutine, which `asyncio.create_task` asks for.

    def send(self, value: Any) -> Any:
        return self._opening.send(value)

    def throw(self, *error: Any) -> Any:
        return self._opening.throw(*error)

    def close(self) -> None:
        self._opening.close()


def _awaited_or_entered(connect: Callable[P, Coroutine[Any, Any, Connector]]) -> Callable[P, Connecting]:
    @functools.wraps(connect)
    def begin(*args: P.args, **kwargs: P.kwargs) -> Connecting:
        return Connecting(connect(*args, **kwargs))

    return begin


@_awaited_or_entered
async def connect(
    url: str,
    wire: Wire = "auto",
    node: int | None = None,
    *,
    remember_ms: int = REMEMBER_MS,
    within_s: float | None = 0,
) -> Connector:
    """Open a connector to the server of ``url`` and check that its queues speak our wire version.

    ``async with emq.connect(url) as conn:`` closes it in the end; ``conn = await emq.connect(url)`` leaves that to you.

    Ids that this process mints from now on carry a node id that it leases from the server, until its last connector is
    closed. Where the server gives none out, they carry one drawn at random, and the log says so.

    Logs a warning, once per process, if the server's ``maxmemory-policy`` lets it evict keys.

    Args:
        url: ``redis://``, ``rediss://``, ``unix://``, or their cluster and sentinel forms; see emq/connection/urls.py.
        wire: 4 sends scripts, 6 native commands, "auto" native commands where every primary has them.
        node: the node id (0-1023) that ids minted in this process carry from now on, as EMQ_NODE sets it; then
            none is leased.
        remember_ms: milliseconds that the id of a completed job stays taken, so that a burst that is sent again
            converges however quick the workers were; 0 leaves nothing of it, as EchoMQ does.
        within_s: seconds to go on trying while no server can be reached, for a program that may start before its
            server does; 0 tries once, ``None`` never gives up.

    Raises:
        MalformedUrl: the URL cannot be used.
        Unreachable: no server answered, or it refused the connection.
        VersionMismatch: the server holds queues of another wire version.
        NoNative: native commands were asked for and are not there.
    """
    if node is not None:
        set_node(node)
    opening = functools.partial(open_connector, url, wire, remember_ms, check_eviction=True)
    conn = await until_reached(opening, f"the queue server at {parse_url(url).shown}", log, within_s)
    try:
        await conn._keep_node()
    except BaseException:
        await conn.close()
        raise
    return conn


async def open_connector(
    url: str, wire: Wire = "auto", remember_ms: int = REMEMBER_MS, *, check_eviction: bool = False
) -> Connector:
    """Like :func:`connect`, but lease no node id, and warn about eviction only if ``check_eviction`` is true."""
    endpoint = parse_url(url)
    if wire not in (4, 6, "auto"):
        raise EmqError(f"wire is 4, 6 or 'auto', not {wire!r}")
    from .topology import discover  # and with it redis-py, half of what there is to load

    topology = await discover(endpoint)
    executors = NativeSupport(topology, wire, endpoint.socket_timeout_s)
    conn = Connector(
        url, topology, executors, endpoint.socket_timeout_s, endpoint.max_connections, remember_ms
    )
    try:
        await executors.insist()
        if check_eviction:
            await warn_of_eviction(topology)
    except BaseException:
        await conn.close()
        raise
    return conn


class Connector:
    """An open way to a queue server; made by :func:`connect`. ``conn.queue("mail")`` is the queue of that name.

    Args:
        url: as it was given.
        topology: where servers are found.
        executors: what runs the transitions that are also native commands.
        timeout_s: seconds without a byte after which an exchange is given up.
        limit: exchanges in flight at once; more wait their turn.
        remember_ms: as for :func:`connect`.
    """

    def __init__(
        self,
        url: str,
        topology: Topology,
        executors: NativeSupport,
        timeout_s: float,
        limit: int,
        remember_ms: int = REMEMBER_MS,
    ) -> None:
        self.url = url
        self.remember_ms = remember_ms
        self._topology = topology
        self._executors = executors
        self._timeout_s = timeout_s
        self._migration_timeout_s = parse_url(url).migration_timeout_s
        self._loop = asyncio.get_running_loop()
        self._turns = asyncio.Semaphore(limit)
        self._node: NodeKeeper | None = None
        self._closed = False

    def __repr__(self) -> str:
        return f"<Connector to {self.address}{', closed' if self._closed else ''}>"

    @property
    def address(self) -> str:
        """The URL as it may be shown: without user, password and options."""
        return parse_url(self.url).shown

    def queue(self, name: str, *, chunk: int | None = None, remember_ms: int | None = None) -> Queue:
        """The queue of that name; nothing is sent, and a queue exists by having jobs.

        Args:
            name: 1-128 of ``A-Za-z0-9._-``, not ``emq``.
            chunk, remember_ms: as for :class:`emq.Queue`; what is not given is as usual.

        Raises:
            MalformedQueue: the name cannot be used.
        """
        from ..queue.jobs import Queue  # queues stand on connectors, so not when this file is imported

        return Queue(self, name, chunk=chunk, remember_ms=remember_ms)

    async def queues(self) -> AsyncIterator[str]:
        """The names of the queues that the server has, or all primaries of the cluster: each once, as they are found.

        A queue is there while it has jobs, or has counted some. This looks through all keys, by a thousand a step, so
        that no other client waits; whoever has seen enough leaves the loop: ``async for name in conn.queues()``.

        Raises:
            ServerRefused, NotSent, Uncertain: as their names say.
        """
        self._check()
        if self._topology.clustered:
            await self._topology.refresh()  # SCAN is never redirected, so it would miss a new primary
        seen: set[str] = set()
        async for keys in scan(self._topology, OF_QUEUES, self._timeout_s):
            for name in {queue_of(key) for key in keys} - seen:
                if name is not None:
                    seen.add(name)
                    yield name

    @property
    def wire(self) -> Wire:
        """As it was asked for: 4, 6 or "auto"."""
        return self._executors.wire

    @property
    def executor(self) -> Executor:
        """What ran the last extension of leases: ``native`` or ``scripts``."""
        return self._executors.last

    async def command(self, *words: Word) -> Reply:
        """One plain command; its second word is its key. Never sent twice.

        Raises:
            ServerRefused: the server answered with an error.
            NotSent, Uncertain: as their names say.
        """
        (reply,) = await self.pipeline([words])
        return checked(reply)

    async def pipeline(self, commands: Sequence[Sequence[Word]]) -> list[Reply]:
        """Plain commands of one queue in one flush; error replies are :class:`emq.connection.resp.ServerError` values.

        Raises:
            EmptyPipeline: there are none.
            NotSent, Uncertain: as their names say.
        """
        frames = [pack(words) for words in commands]
        return await self._delivery(frames, _slot_of(commands), None).run()

    async def look_for_native(self) -> bool:
        """Whether leases are extended natively, found out now; otherwise the first extension does that.

        Primaries that do not answer mean scripts, for now; nothing is raised for them.
        """
        self._check()
        return await self._executors.native()

    async def clock(self, key: str) -> int:
        """The clock of the server that has ``key``, unix milliseconds.

        Raises:
            ServerRefused, NotSent, Uncertain: as their names say.
        """
        (time,) = await self._delivery([pack(("TIME",))], slot(key), None).run()
        seconds, microseconds = checked(time)
        return int(seconds) * 1_000 + int(microseconds) // 1_000

    async def on_each_primary(self, *words: Word) -> list[tuple[str, Reply]]:
        """One plain command on every server that takes writes: (its address, its reply), errors as values.

        Raises:
            NotSent, Uncertain: as their names say; the first of them that happened.
        """
        self._check()
        return await on_each_primary(self._topology, pack(words), self._timeout_s)

    async def run(
        self,
        script: Script,
        keys: Sequence[str],
        args: Sequence[Word],
        *,
        migration_timeout_s: float = math.inf,
    ) -> Reply:
        """Run one script, loading it first if the server does not have it. It is never executed twice.

        Args:
            migration_timeout_s: shortens the wait for a migrating slot that the URL's ``migration_timeout`` allows.

        Raises:
            Stale, NotActive, WrongKind, ServerRefused: the script or the server refused.
            NotSent, Uncertain: as their names say.
        """
        if script.twin is None:
            frames = [pack_script(script.sha, keys, args)]
            (reply,) = await self._delivery(frames, slot(keys[0]), script, migration_timeout_s).run()
        else:
            (reply,) = await self.flush(script, [(keys, args)])
        return checked(reply)

    async def scan_with(
        self, script: Script, keys: Sequence[str], args: Sequence[Word]
    ) -> AsyncIterator[Reply]:
        """Run a script that calls SCAN until the scan is complete, and yield the reply of each step.

        The script receives the cursor before ``args`` and returns a list that starts with the next cursor. A cursor is
        valid only on the server that issued it, so the scan restarts when the slot moves to another one.

        Raises:
            ServerRefused, NotSent, Uncertain: as for :meth:`run`.
        """
        cursor, issuer = b"0", None

        def frame(_: int) -> bytes:
            return pack_script(script.sha, keys, (cursor if step.server is issuer else b"0", *args))

        while True:
            step: Delivery = self._delivery(OnDemand(1, frame), slot(keys[0]), script)
            (reply,) = await step.run()
            cursor, issuer = checked(reply)[0], step.server
            yield reply
            if cursor == b"0":
                return

    async def flush(
        self,
        script: Script,
        calls: Sequence[Call],
        unanswered: int | None = None,
    ) -> list[Reply]:
        """Many calls of one script on one queue in one flush: written once, each with a reply of its own.

        It is a pipeline, not a transaction: nothing is undone, and other clients run in between. Items that
        the server did not know the script for are sent again after loading it, and only they. A script with a
        native twin is sent as that where every primary has it, and as itself where one turns out not to.

        Args:
            calls: (keys, arguments) of each call, and the columns of its items where it has any; all keys in one slot.
            unanswered: how many of them the server may have at a time; by default all.

        Returns:
            The replies in the order of the calls; an error reply is a :class:`emq.connection.resp.ServerError` value.

        Raises:
            EmptyPipeline: there are none.
            NotSent: no byte left.
            Uncertain: bytes left and not every reply came back; ``.replies`` has those that did.
            NoNative: ``wire=6``, and a primary does not have the native twin any more.
        """
        if script.twin is None or not calls:
            return await self._flush_scripts(script, calls, unanswered)
        self._check()
        if not await self._executors.native():
            self._executors.last = "scripts"
            return await self._flush_scripts(script, calls, unanswered)
        self._executors.last = "native"
        packed = [pack_items((script.twin,), *call) for call in calls]
        frames = OnDemand(len(packed), packed.__getitem__, unanswered)
        replies = await self._delivery(frames, slot(calls[0][0][0]), None).run()
        places = [place for place, reply in enumerate(replies) if is_missing(script.twin, reply)]
        if places:
            self._executors.give_up()
            some = [calls[place] for place in places]
            await fill(replies, places, lambda: self._flush_scripts(script, some, unanswered))
        return replies

    async def _flush_scripts(
        self,
        script: Script,
        calls: Sequence[Call],
        unanswered: int | None,
    ) -> list[Reply]:
        frames = OnDemand(
            len(calls), lambda place: pack_items(("EVALSHA", script.sha), *calls[place]), unanswered
        )
        return await self.flush_frames(script, calls[0][0][0] if calls else "", frames)

    async def flush_frames(self, script: Script, key: str, frames: Frames) -> list[Reply]:
        """As :meth:`flush`, for calls that are packed already, or will be while they are sent; never natively.

        Args:
            script: the one that all of them call by its SHA-1.
            key: one of the queue's keys.
            frames: a packed EVALSHA each.

        Raises:
            EmptyPipeline, NotSent, Uncertain: as for :meth:`flush`.
        """
        return await self._delivery(frames, slot(key), script).run()

    async def block_pop(self, key: str, timeout_s: float, *more: str) -> bytes | None:
        """Wait up to ``timeout_s`` seconds (0.01 or more) for an element of the list ``key`` or of ``more``; take it.

        It waits on a connection of its own, whose read timeout outlasts the wait; a cancelled wait drops it.

        Raises:
            ServerRefused: the server answered with an error.
            NotSent, Uncertain: as their names say; an element may be lost with ``Uncertain``.
        """
        self._check()
        frame = pack(("BLPOP", key, *more, f"{max(timeout_s, 0.01):.3f}"))
        patience_s = timeout_s + max(_BLOCK_MARGIN_S, self._timeout_s)
        (reply,) = await Delivery(self._topology, slot(key), [frame], None, patience_s, timeout_s).run()
        if isinstance(reply, ServerError) and reply.code == "TRYAGAIN":
            return None  # the slot was migrating for the whole wait
        popped = checked(reply)
        return None if popped is None else bytes(popped[1])

    async def listen(self, channel: str) -> Subscription:
        """A subscription to ``channel``, on a connection of its own.

        Raises:
            ServerRefused, NotSent: as their names say.
        """
        self._check()
        return await subscribe(self._topology, channel, self._timeout_s)

    async def _keep_node(self) -> None:
        """Have this process's ids carry a node id that is leased from the server until :meth:`close`."""
        if self._node is None:
            self._node = NodeKeeper(self._run_apart)
            await self._node.keep()

    async def close(self) -> None:
        """Close every connection; calls in flight fail, later ones raise :class:`Closed`."""
        self._check_loop()
        self._closed = True
        node, self._node = self._node, None
        try:
            if node is not None:
                await node.release()
        finally:
            await self._topology.close()

    async def __aenter__(self) -> Connector:
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        await self.close()

    async def _run_apart(self, script: Script, keys: Sequence[str], args: Sequence[Word]) -> Reply:
        """As :meth:`run`, without waiting for a turn, and also while this connector closes."""
        frames = [pack_script(script.sha, keys, args)]
        (reply,) = await Delivery(
            self._topology, slot(keys[0]), frames, _loading(script), self._timeout_s
        ).run()
        return checked(reply)

    def _delivery(
        self, frames: Frames, slot: int, script: Script | None, migration_timeout_s: float = math.inf
    ) -> Delivery:
        if not frames:
            raise EmptyPipeline("there is nothing to send")
        self._check()
        load = _loading(script) if script else None
        wait_s = min(migration_timeout_s, self._migration_timeout_s, longest_wait_s.get())
        return Delivery(self._topology, slot, frames, load, self._timeout_s, wait_s, self._turn)

    @contextlib.asynccontextmanager
    async def _turn(self) -> AsyncIterator[None]:
        """Hold one of ``max_connections`` for an exchange."""
        async with self._turns:
            self._check()  # the connector may have been closed during the wait
            yield

    def _check(self) -> None:
        if self._closed:
            raise Closed("this connector is closed; open another with emq.connect")
        self._check_loop()

    def _check_loop(self) -> None:
        if asyncio.get_running_loop() is not self._loop:
            raise Closed(  # to those who would try again and again, too
                "this connector was opened on another event loop and works there alone: call emq.connect on this one, "
                "too. Each asyncio.run makes a loop, and so does each test of pytest-asyncio if nothing else is said"
            )


@functools.cache
def _loading(script: Script) -> bytes:
    """The packed command that makes a server know ``script``; kept, since every call of it may turn out to need it."""
    return pack(("SCRIPT", "LOAD", script.text))


def _slot_of(commands: Sequence[Sequence[Word]]) -> int:
    if not commands or len(commands[0]) < 2:
        return 0
    key = commands[0][1]
    return slot(key if isinstance(key, str | bytes) else str(key))
