"""`Transport` runs commands, scripts and pipelines on the queue server. `emq.Connector` adds the queues to it.

A transport belongs to the event loop on which it was opened. A process may have several, on different loops
and threads.
"""

from __future__ import annotations

import asyncio
import logging
import math
from collections.abc import AsyncIterator, Sequence
from types import TracebackType
from typing import Self, cast

from ..durations import Duration, as_seconds
from ..errors import Closed, EmptyPipeline
from ..keys import slot
from ..scripts import Script, only_reads
from .delivery import Delivery
from .frames import Frames, LazySequence, large_indexes
from .large import SplitDelivery
from .link import Link, load_command
from .migration import longest_wait_s
from .native import Executor, NativeSupport, Wire, is_missing, on_each_primary, resend_missing_calls
from .pool import CLOSED_MESSAGE
from .resp import Call, Reply, Word, checked, is_error, pack, pack_items, pack_script
from .subscription import Subscription, subscribe
from .urls import parse_url

_BLOCK_MARGIN_S = 5.0

_SHARING_COMMANDS = frozenset(
    """DEL EXISTS GET HEXISTS HGET HGETALL HMGET HSET HSETNX LRANGE PEXPIRE PTTL PUBLISH PUBSUB SET SMEMBERS ZADD ZCARD
    ZMSCORE ZRANGE ZREMRANGEBYSCORE""".split()  # noqa: SIM905
)
"""The commands that may share a connection with other requests. Scripts may share one too. Any other command gets a
connection to itself, because it might block the connection or change the connection's state.
"""

_READ_COMMANDS = frozenset(
    """EXISTS GET HEXISTS HGET HGETALL HKEYS HMGET HSCAN HSTRLEN LLEN LRANGE MGET PTTL PUBSUB SMEMBERS SMISMEMBER
    SRANDMEMBER TIME ZCARD ZMSCORE ZRANGE ZRANGEBYLEX ZREVRANGE ZREVRANGEBYLEX ZREVRANK ZSCAN""".split()  # noqa: SIM905
)
"""The read-only commands that emq uses. They are safe to repeat after a lost reply."""

log: logging.Logger = logging.getLogger("emq.connection")


REMEMBER_MS = 300_000
"""How long a completed job's id is remembered. A batch that is resent within this time is deduplicated."""


class Transport:
    """A pool of connections to a queue server.

    Args:
        url: the server URL, including any credentials.
        link: the connections to that server. It is for emq's own use.
        executors: chooses between scripts and native commands.
        remember_ms: as for :func:`emq.connect`.
    """

    def __init__(
        self,
        url: str,
        link: Link,
        executors: NativeSupport,
        remember_ms: int = REMEMBER_MS,
    ) -> None:
        self.url = url
        self.remember_ms = remember_ms
        self.link = link
        self._topology = link.topology
        self._executors = executors
        endpoint = parse_url(url)
        self._timeout_s = endpoint.socket_timeout_s
        self._migration_timeout_s = endpoint.migration_timeout_s
        self._pool = link.pool
        self._closed = False

    def __repr__(self) -> str:
        return f"<{type(self).__name__} to {self.address}{', closed' if self._closed else ''}>"

    @property
    def address(self) -> str:
        """The URL without the user name, password and options, so that it is safe to display."""
        return parse_url(self.url).display_url

    @property
    def wire(self) -> Wire:
        """The ``wire`` argument of :func:`emq.connect`: 4, 6 or "auto"."""
        return self._executors.wire

    @property
    def executor(self) -> Executor:
        """Whether the latest lease extension used native commands (``native``) or Lua scripts (``scripts``)."""
        return self._executors.last

    async def command(self, *words: Word) -> Reply:
        """Send one command, whose first argument must be its key, and return the reply.

        A command that writes is never executed twice.

        Raises:
            ServerRefused: the server returned an error.
            NotSent, Uncertain: the connection failed.
        """
        (reply,) = await self.pipeline([words])
        return checked(reply)

    async def pipeline(self, commands: Sequence[Sequence[Word]]) -> list[Reply]:
        """Send several commands for one queue in a pipeline, and return their replies.

        An error reply is not raised, but returned as a :class:`emq.connection.resp.ServerError` value.

        Raises:
            EmptyPipeline: ``commands`` is empty.
            NotSent, Uncertain: the connection failed.
        """
        frames = [pack(words) for words in commands]
        share = all(words and words[0] in _SHARING_COMMANDS for words in commands)
        is_read = all(words and words[0] in _READ_COMMANDS for words in commands)
        delivery = self._delivery(frames, _first_key_slot(commands), None, share=share, is_read=is_read)
        return await delivery.run()

    async def look_for_native(self) -> bool:
        """Check now, rather than at the first lease extension, whether native commands will be used.

        Returns False, without raising, if a primary does not respond.
        """
        self._check_usable()
        return await self._executors.native()

    async def clock(self, key: str) -> int:
        """Return the time on the server that holds ``key``, in Unix milliseconds.

        Raises:
            ServerRefused, NotSent, Uncertain: the server returned an error, or the connection failed.
        """
        (time_reply,) = await self._delivery([pack(("TIME",))], slot(key), None, is_read=True).run()
        seconds, microseconds = checked(time_reply)
        return int(seconds) * 1_000 + int(microseconds) // 1_000

    async def on_each_primary(self, *words: Word) -> list[tuple[str, Reply]]:
        """Send one command to every primary and return (address, reply) pairs. Error replies are returned as values.

        Raises:
            NotSent, Uncertain: a connection failed. If several fail, the first error is raised.
        """
        self._check_usable()
        return await on_each_primary(self._topology, pack(words))

    async def run(
        self,
        script: Script,
        keys: Sequence[str],
        args: Sequence[Word],
        *,
        migration_timeout_s: Duration = math.inf,
    ) -> Reply:
        """Run one script, loading it first if the server lacks it. A script that writes is never executed twice.

        Args:
            migration_timeout_s: the maximum number of seconds to wait while the keys' hash slot migrates to another
                cluster node. If the URL's ``migration_timeout`` is shorter, it applies instead. The two scripts that
                extend leases ignore this argument, and always use the URL's value.

        Raises:
            Stale, NotActive, WrongKind, ServerRefused: the script or the server rejected the call.
            NotSent, Uncertain: the connection failed.
        """
        if script.twin is None:
            frames = [pack_script(script.sha, keys, args)]
            delivery = self._delivery(frames, slot(keys[0]), script, as_seconds(migration_timeout_s))
            (reply,) = await delivery.run()
        else:
            (reply,) = await self.flush(script, [(keys, args)])
        return checked(reply)

    async def scan_with(
        self, script: Script, keys: Sequence[str], args: Sequence[Word]
    ) -> AsyncIterator[Reply]:
        """Run a script that calls SCAN until the scan is complete, and yield the reply of each step.

        The script receives the cursor before ``args`` and returns a list that starts with the next cursor. A cursor is
        valid only on the server that issued it, so the scan restarts when the slot moves to another server.

        Raises:
            ServerRefused, NotSent, Uncertain: as for :meth:`run`.
        """
        cursor, issuer = b"0", None

        def build_frame(_: int) -> bytes:
            return pack_script(script.sha, keys, (cursor if step.server is issuer else b"0", *args))

        while True:
            step: Delivery = cast(
                Delivery, self._delivery(LazySequence(1, build_frame), slot(keys[0]), script)
            )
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
        """Pipeline several calls of one script on one queue.

        This is not a transaction: nothing is rolled back, and other clients' commands may run in between. Calls that
        fail with NOSCRIPT are resent after loading the script. If the script has an equivalent native command and every
        primary supports that command, the command is used instead.

        Args:
            calls: a tuple for each call, with its keys, its arguments and, optionally, columns of further arguments
                that hold one value for each item of a batch. All keys must be in one hash slot.
            unanswered: the maximum number of calls awaiting a reply; unlimited by default.

        Returns:
            The replies in the order of the calls; an error reply is a :class:`emq.connection.resp.ServerError` value.

        Raises:
            EmptyPipeline: ``calls`` is empty.
            NotSent: nothing was sent.
            Uncertain: some replies were lost; ``.replies`` contains the replies that arrived.
            NoNative: ``wire=6`` was requested, but a primary no longer has the native command.
        """
        if script.twin is None or not calls:
            return await self._flush_scripts(script, calls, unanswered)
        self._check_usable()
        if not await self._executors.native():
            self._executors.last = "scripts"
            return await self._flush_scripts(script, calls, unanswered)
        self._executors.last = "native"
        packed_calls = [pack_items((script.twin,), *call) for call in calls]
        frames = LazySequence(len(packed_calls), packed_calls.__getitem__, unanswered)
        replies = await self._delivery(frames, slot(calls[0][0][0]), None).run()
        indexes = [index for index, reply in enumerate(replies) if is_missing(script.twin, reply)]
        if indexes:
            self._executors.fall_back_to_scripts()
            missing_calls = [calls[index] for index in indexes]
            await resend_missing_calls(
                replies, indexes, lambda: self._flush_scripts(script, missing_calls, unanswered)
            )
        return replies

    async def _flush_scripts(
        self,
        script: Script,
        calls: Sequence[Call],
        max_unanswered: int | None,
    ) -> list[Reply]:
        frames = LazySequence(
            len(calls),
            lambda index: pack_items(("EVALSHA", script.sha), *calls[index]),
            max_unanswered,
            sizes=(sum(len(word) for word in call[1] if isinstance(word, str | bytes)) for call in calls),
        )
        return await self.flush_frames(script, calls[0][0][0] if calls else "", frames)

    async def flush_frames(self, script: Script, key: str, frames: Frames) -> list[Reply]:
        """Like :meth:`flush`, for calls that are already encoded or are encoded lazily.

        This method never uses native commands.

        Args:
            script: the script that every call invokes.
            key: any key of the queue.
            frames: encoded EVALSHA commands.

        Raises:
            EmptyPipeline, NotSent, Uncertain: as for :meth:`flush`.
        """
        return await self._delivery(frames, slot(key), script).run()

    async def block_pop(self, key: str, timeout_s: Duration, *other_keys: str) -> bytes | None:
        """Pop an element from the list ``key`` or a list in ``other_keys``.

        Wait up to ``timeout_s`` seconds (at least 0.01) for an element to arrive.

        The wait uses a dedicated connection with a longer read timeout. Cancelling the wait closes that connection.

        Raises:
            ServerRefused: the server returned an error.
            NotSent, Uncertain: the connection failed. With ``Uncertain``, an element may be lost.
        """
        self._check_usable()
        timeout_s = as_seconds(timeout_s)
        frame = pack(("BLPOP", key, *other_keys, f"{max(timeout_s, 0.01):.3f}"))
        read_timeout_s = timeout_s + max(_BLOCK_MARGIN_S, self._timeout_s)
        (reply,) = await Delivery(self._topology, slot(key), [frame], None, read_timeout_s, timeout_s).run()
        if is_error(reply, "TRYAGAIN"):
            # The key's slot was being migrated for the whole wait, which counts as a timeout.
            return None
        key_and_value = checked(reply)
        return None if key_and_value is None else bytes(key_and_value[1])

    async def listen(self, channel: str) -> Subscription:
        """Subscribe to ``channel`` on a dedicated connection.

        Raises:
            ServerRefused, NotSent: the server returned an error, or could not be reached.
        """
        self._check_usable()
        return await subscribe(self._topology, channel, self._timeout_s)

    async def close(self) -> None:
        """Close all connections. Calls in flight fail, and later calls raise :class:`Closed`."""
        self._check_loop()
        self._closed = True
        await self.link.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        await self.close()

    async def _ensure_connected(self, key: str) -> None:
        """Open a connection to the server of ``key``, unless one is open."""
        self._check_usable()
        delivery = Delivery(self._topology, slot(key), (), None, self._timeout_s, pool=self._pool, share=True)
        await delivery.connect()

    def _delivery(
        self,
        frames: Frames,
        slot: int,
        script: Script | None,
        migration_timeout_s: float = math.inf,
        share: bool = True,
        is_read: bool = False,
    ) -> Delivery | SplitDelivery:
        if not frames:
            raise EmptyPipeline("there is nothing to send")
        self._check_usable()
        load = load_command(script) if script else None
        # The claim script leases jobs to a worker. If its reply is lost, no worker can run those jobs until their
        # leases expire. A claim therefore gets a connection to itself: on a shared one, another request's failure could
        # close the connection before the reply arrives.
        share = share and not (script and script.name == "claim")
        is_read = is_read or (script is not None and only_reads(script))
        wait_s = min(migration_timeout_s, self._migration_timeout_s, longest_wait_s.get())

        def make(kind: type[Delivery], part: Frames) -> Delivery:
            return kind(self._topology, slot, part, load, self._timeout_s, wait_s, self._pool, share, is_read)

        # `SplitDelivery` sends each large command on a separate connection, so it is used only for a batch that may
        # share a connection. In any other batch, the commands may depend on the connection's state, as they do after
        # MULTI, so they must all stay on one connection.
        if share and (indexes := large_indexes(frames)):
            return SplitDelivery(frames, indexes, make)
        return make(Delivery, frames)

    def _check_usable(self) -> None:
        if self._closed:
            raise Closed(CLOSED_MESSAGE)
        self._check_loop()

    def _check_loop(self) -> None:
        if asyncio.get_running_loop() is not self.link.loop:
            # Raise `Closed`, because callers give up when they get it. After its base class `NotSent` they retry, and
            # since this error is permanent, they would retry forever.
            raise Closed(
                "this connector belongs to another event loop: call emq.connect on this one. "
                "Each asyncio.run creates a new loop, and by default so does each pytest-asyncio test"
            )


def _first_key_slot(commands: Sequence[Sequence[Word]]) -> int:
    if not commands or len(commands[0]) < 2:
        return 0
    key = commands[0][1]
    return slot(key if isinstance(key, str | bytes) else str(key))
