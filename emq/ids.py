"""Job and group ids: three capital letters followed by a 63-bit snowflake in 11 base62 digits.

The snowflake is ``ms << 22 | node << 12 | seq``, with ``ms`` counted from 2024-01-01T00:00:00Z. The digits are in
ASCII order and padded with ``0``, so ids in one namespace sort by creation time.

Within a process, ids increase strictly, whatever the clock does. A minter remembers ``ms << 12 | seq`` of its last id,
and uses that plus one if the clock has not advanced. The 4,097th id of a millisecond therefore borrows from the next
millisecond, and minting never blocks.

Processes are distinguished by their node id (0 to 1023), which `emq.connect` leases. Without a lease, two processes may
share a node id, so each also starts every millisecond at a random sequence number. These 21 random bits make a
collision very unlikely. Lease holders randomize their start too, because a server that restarts without its data can
lease the same node id to another process until the first one renews it.
"""

from __future__ import annotations

import functools
import hashlib
import math
import os
import re
import secrets
import threading
import time
import weakref
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Literal

from .errors import EmqError, MalformedArgument, MalformedId, NodeLapsed
from .support.clock import now as monotonic
from .support.digits import read_number, short_repr
from .support.forks import after_fork, notice_fork

EPOCH_MS = 1_704_067_200_000
"""2024-01-01T00:00:00Z in unix milliseconds."""

LENGTH = 14
"""The length of an id, in characters and in bytes."""

MAX_NODE = 1023
MAX_SEQ = 4095
MAX_SNOWFLAKE = 2**63 - 1

_DIGITS = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
_DIGIT_VALUES = {digit: value for value, digit in enumerate(_DIGITS)}
_DIGIT_PAIRS = tuple(high + low for high in _DIGITS for low in _DIGITS)
_MAX_SNOWFLAKE_DIGITS = "AzL8n0Y58m7"

_FOUR_DIGIT_MODULUS = 62**4
_CHECK_BATCH_SIZE = 1_000

_match_id = re.compile(r"[A-Z]{3}[0-9A][0-9A-Za-z]{10}").fullmatch
_match_id_lines = re.compile(r"(?:[A-Z]{3}[0-9][0-9A-Za-z]{10}\n)*+").fullmatch
_match_job_id_lines = re.compile(r"(?:JOB[0-9][0-9A-Za-z]{10}\n)*+").fullmatch
_match_namespace = re.compile(r"[A-Z]{3}").fullmatch


@dataclass(frozen=True, slots=True)
class BrandedId:
    """The parts of an id: its namespace, snowflake, creation time, node id and sequence number."""

    namespace: str
    snowflake: int
    unix_ms: int
    node: int
    seq: int

    def __str__(self) -> str:
        return encode(self.namespace, self.snowflake)


def is_valid(id: object, namespace: str | None = None) -> bool:
    """Return whether ``id`` is well formed and, if ``namespace`` is given, belongs to it."""
    return (
        isinstance(id, str)
        and _match_id(id) is not None
        and id[3:] <= _MAX_SNOWFLAKE_DIGITS
        and (namespace is None or id[:3] == namespace)
    )


def surely_valid(ids: Sequence[str], namespace: Literal["JOB"] | None = None) -> bool:
    """Quickly check that all ``ids`` are well formed and in ``namespace`` (``JOB``, or any).

    A false result is inconclusive: valid ids minted in 2087 or later fail this check, so use :func:`is_valid` then.
    """
    matches = _match_job_id_lines if namespace else _match_id_lines
    for start in range(0, len(ids), _CHECK_BATCH_SIZE):
        batch = ids[start : start + _CHECK_BATCH_SIZE]
        try:
            text = "\n".join(batch) + "\n"
        except TypeError:
            return False
        # Check the length too: two ids joined by a newline in one string would otherwise pass as two valid lines.
        if len(text) != (LENGTH + 1) * len(batch) or matches(text) is None:
            return False
    return True


def gate(id: str) -> str:
    """Return ``id`` if it is well formed. Every id must pass this check before it becomes part of a key.

    Raises:
        MalformedId: the id is not well formed.
    """
    if is_valid(id):
        return id
    raise MalformedId(
        f"{id!r:.60} is not a valid id: it must be three capital letters and 11 characters from 0-9A-Za-z "
        f"(at most {_MAX_SNOWFLAKE_DIGITS}). Create one with emq.mint('JOB')"
    )


def gate_group(group: str) -> str:
    """Like :func:`gate`, for a group id.

    Raises:
        MalformedId: the id is not well formed.
    """
    if is_valid(group):
        return group
    raise MalformedId(f"{group!r:.60} is not a valid group id. Create one with emq.group('CUS', 7)")


def encode(namespace: str, snowflake: int) -> str:
    """Encode ``snowflake`` (0 to 2**63 - 1) as an id in ``namespace`` (three capital letters).

    Raises:
        MalformedId: the namespace or the snowflake is invalid.
    """
    if not 0 <= snowflake <= MAX_SNOWFLAKE:
        raise MalformedId(f"a snowflake must be from 0 to 2**63 - 1, not {short_repr(snowflake)}")
    first, last = divmod(snowflake, _FOUR_DIGIT_MODULUS)
    return _id_prefix(namespace, first) + _DIGIT_PAIRS[last // 3844] + _DIGIT_PAIRS[last % 3844]


def encode_run(namespace: str, first: int, count: int) -> list[str]:
    """Encode ``count`` consecutive snowflakes starting at ``first``, computing their shared prefix once.

    Raises:
        MalformedId: as for :func:`encode`.
    """
    ids: list[str] = []
    while count > 0:
        offset = first % len(_DIGIT_PAIRS)
        prefix = encode(namespace, first)[:-2]
        batch = _DIGIT_PAIRS[offset : offset + count]
        ids += [prefix + pair for pair in batch]
        first, count = first + len(batch), count - len(batch)
    return ids


@functools.lru_cache(maxsize=64)
def _id_prefix(namespace: str, rest: int) -> str:
    """Return all but the last four digits of an id. This prefix changes about every three milliseconds."""
    if not _match_namespace(namespace):
        raise MalformedId(f"a namespace must be three capital letters, not {namespace!r:.60}")
    rest, c = divmod(rest, 3844)
    rest, b = divmod(rest, 3844)
    first, a = divmod(rest, 3844)
    return f"{namespace}{_DIGITS[first]}{_DIGIT_PAIRS[a]}{_DIGIT_PAIRS[b]}{_DIGIT_PAIRS[c]}"


def parse(id: str) -> BrandedId:
    """Split an id into its parts. ``unix_ms`` is its creation time in Unix milliseconds.

    Raises:
        MalformedId: ``id`` is not well formed.
    """
    snowflake = _decode(gate(id))
    return BrandedId(
        namespace=id[:3],
        snowflake=snowflake,
        unix_ms=(snowflake >> 22) + EPOCH_MS,
        node=snowflake >> 12 & MAX_NODE,
        seq=snowflake & MAX_SEQ,
    )


def created_ms(id: str) -> int:
    """Return the ``unix_ms`` of an id that is known to be well formed, without the cost of `parse`."""
    return (_decode(id) >> 22) + EPOCH_MS


def _decode(id: str) -> int:
    snowflake = 0
    for digit in id[3:]:
        snowflake = snowflake * 62 + _DIGIT_VALUES[digit]
    return snowflake


_GROUP_NUMBER_LIMIT = 2**62
_match_integer = re.compile(r"0|-?[1-9][0-9]{0,18}").fullmatch


def group(namespace: str, of: int | str) -> str:
    """Return the group id for a number or a string. The same input always produces the same id.

    Different numbers never share a group. Negative numbers, such as Telegram's group chat ids, are supported:
    0, -1, 1, -2, 2 ... are stored as 0, 1, 2, 3, 4 ...

    A string, such as a UUID, is stored as a 62-bit hash. Among a million strings, the chance of any collision is one in
    nine million; colliding strings share a lane and its limit. A string that represents an integer, such as ``"42"``,
    is treated as that integer.

    Args:
        namespace: three capital letters. Avoid ``PRY``, ``PRI`` and ``TSK``, the lanes of priorities and task limits.
        of: an integer from -2**62 to 2**62 - 1, or a non-empty string.

    Raises:
        MalformedId: the namespace is not three capital letters.
        MalformedArgument: ``of`` is out of range, empty or of another type.
    """
    number = _text_to_number(of) if isinstance(of, str) and of else of
    if type(number) is not int or not -_GROUP_NUMBER_LIMIT <= number < _GROUP_NUMBER_LIMIT:
        raise MalformedArgument(
            f"a group key must be an integer of at most 62 bits or a non-empty string, not {short_repr(of)}; "
            "convert other values with str()"
        )
    return encode(namespace, 2 * number if number >= 0 else -2 * number - 1)


def _text_to_number(text: str) -> int:
    if _match_integer(text) and -_GROUP_NUMBER_LIMIT <= int(text) < _GROUP_NUMBER_LIMIT:
        return int(text)
    digest = hashlib.blake2b(text.encode(errors="surrogatepass"), digest_size=8).digest()
    return int.from_bytes(digest) >> 2


def group_number(group: str) -> int:
    """Return the number from which :func:`group` made ``group``, or the hash if it was made from a string.

    Raises:
        MalformedId: ``group`` is not well formed.
    """
    zigzag = parse(group).snowflake
    return zigzag >> 1 if zigzag % 2 == 0 else -(zigzag >> 1) - 1


ECHOMQ_NODE = 68
"""EchoMQ's node id on an unnamed Erlang node. emq never leases it or picks it at random."""

NODES = tuple(node for node in range(MAX_NODE + 1) if node != ECHOMQ_NODE)

MAX_MINT_COUNT = 100_000
"""The maximum count for one :func:`mint_many` call. Every 4,096 ids put the timestamp 1 ms ahead of the clock."""

_MIN_SHARED_SEQ = (MAX_SEQ + 1) // 2
"""The lowest starting sequence number on a shared node id. An exclusive owner starts lower and rarely reaches it."""

_EPOCH_COUNTER = EPOCH_MS << 12
_NEVER = 1 << 80


def unix_ms() -> int:
    """Return the wall clock time in Unix milliseconds."""
    return time.time_ns() // 1_000_000


def _require_valid_node(node: int) -> int:
    if not 0 <= node <= MAX_NODE:
        raise EmqError(f"a node id must be from 0 to {MAX_NODE}, not {short_repr(node)}")
    return node


class Minter:
    """Generates ids for one node. It is safe to use from several threads, in signal handlers and across a fork.

    After a fork, the child picks a random node id that none of its ancestors used, so it never repeats their ids.

    Args:
        node: the node id, 0 to 1023. By default, a random node id is used until `emq.connect` leases one.
        clock: returns the wall clock time in Unix milliseconds.
    """

    def __init__(self, node: int | None = None, clock: Callable[[], int] = unix_ms) -> None:
        notice_fork()
        self._clock = clock
        self._last_counter = self._pid_checked_at = -1
        self._expires_at = math.inf
        self._lock = threading.RLock()
        self._node = secrets.choice(NODES) if node is None else _require_valid_node(node)
        self._used_nodes = {self._node}
        self.chosen: bool = node is not None
        """Whether the node id was set explicitly, in which case none is leased."""
        if node is None:
            self._use_shared_node()
        else:
            self._use_exclusive_node(_NEVER)
        _minters.add(self)

    def __repr__(self) -> str:
        return f"<Minter on node {self._node}>"

    @property
    def node(self) -> int:
        """The node id that the next id will carry."""
        return self._node

    def set_node(self, node: int, until: float = math.inf) -> None:
        """Use the node id ``node`` from now on, instead of one leased by `emq.connect`.

        Ids keep increasing across the change: the first id with the new node id has a later timestamp. Once
        `emq.support.clock.now` reaches ``until`` (in seconds), minting raises ``NodeLapsed``.
        """
        _require_valid_node(node)
        notice_fork()
        with self._lock:
            self.chosen = True
            self._switch_node(node)
            self._expires_at = until
            # With -_NEVER, the expiry is checked for every id.
            self._use_exclusive_node(_NEVER if until == math.inf else -_NEVER)

    def lease(self, node: int, until_ms: int) -> None:
        """Use the node id ``node``, which is leased until ``until_ms`` (Unix milliseconds)."""
        with self._lock:
            if not self.chosen:
                self._switch_node(node)
                self._use_exclusive_node(
                    (until_ms << 12) - _EPOCH_COUNTER, first_seq=secrets.randbelow(_MIN_SHARED_SEQ // 2)
                )

    def share(self) -> None:
        """Assume from now on that other processes may use the same node id."""
        with self._lock:
            if not self.chosen:
                self._use_shared_node()

    @property
    def is_alone(self) -> bool:
        """Whether this minter is known to be the only user of its node id."""
        return (
            self._counter_offset > _EPOCH_COUNTER - _MIN_SHARED_SEQ
            and (self._clock() << 12) - _EPOCH_COUNTER < self._exclusive_until
        )

    def snowflake(self) -> int:
        """Return the next snowflake."""
        with self._lock:
            self._last_counter = counter = self._next_counter()
            return (counter >> 12) << 22 | self._node << 12 | (counter & MAX_SEQ)

    def mint(self, namespace: str) -> str:
        """Return a new id in ``namespace`` (three capital letters).

        Raises:
            MalformedId: the namespace is not three capital letters.
        """
        return encode(namespace, self.snowflake())

    def mint_many(self, namespace: str, count: int) -> list[str]:
        """Return ``count`` new ids (0 to 100,000) in ascending order, reading the clock once.

        Raises:
            MalformedId: the namespace is not three capital letters.
            MalformedArgument: ``count`` is out of range.
        """
        if type(count) is not int or not 0 <= count <= MAX_MINT_COUNT:
            raise MalformedArgument(
                f"count must be an integer from 0 to {MAX_MINT_COUNT:,}, not {short_repr(count)}; call again for more"
            )
        with self._lock:
            counter, node = self._next_counter(), self._node
            self._last_counter = counter + count - 1
        end = counter + count
        ids: list[str] = []
        while counter < end:
            next_ms = (counter | MAX_SEQ) + 1
            first = (counter >> 12) << 22 | node << 12 | (counter & MAX_SEQ)
            ids += encode_run(namespace, first, min(next_ms, end) - counter)
            counter = next_ms
        return ids

    def _next_counter(self) -> int:
        """Return the next id's timestamp and sequence number, combined as ``ms << 12 | seq``.

        A signal handler may interrupt this thread and mint an id. Handlers run only at function calls, so there must be
        no call between the read of ``_last_counter`` here and the write in the caller.
        """
        now = self._clock() << 12
        # The check takes as long as minting, and a fork takes over a millisecond.
        if now != self._pid_checked_at:
            notice_fork()
            self._pid_checked_at = now
        counter = now - self._counter_offset
        if counter >= self._exclusive_until:
            if not self.chosen:
                self._use_shared_node()
                counter = now - self._counter_offset
            elif monotonic() >= self._expires_at:
                raise NodeLapsed(
                    f"the lease of node id {self._node} has expired; lease or set a node id again"
                )
        return counter if counter > self._last_counter else self._last_counter + 1

    def _use_exclusive_node(self, until: int, first_seq: int = 0) -> None:
        """Assume sole use of the node id until ``until``, and start each millisecond at ``first_seq``."""
        self._counter_offset, self._exclusive_until = _EPOCH_COUNTER - first_seq, until

    def _use_shared_node(self) -> None:
        """Assume a shared node id, and start each millisecond at a random sequence number in the upper half."""
        first_seq = _MIN_SHARED_SEQ + secrets.randbelow(_MIN_SHARED_SEQ)
        self._counter_offset, self._exclusive_until = _EPOCH_COUNTER - first_seq, _NEVER

    def _switch_node(self, node: int) -> None:
        if node != self._node:
            self._last_counter |= MAX_SEQ  # leaves the initial -1 unchanged
            self._node = node
            self._used_nodes.add(node)

    def _forked(self) -> None:
        # Replace the lock after a fork: it may have been held by a thread that does not exist in the child.
        self._lock = threading.RLock()
        free_nodes = [node for node in NODES if node not in self._used_nodes]
        self._switch_node(secrets.choice(free_nodes or NODES))
        self.chosen = False
        self._use_shared_node()


_minters: weakref.WeakSet[Minter] = weakref.WeakSet()


def _configured_node() -> int | None:
    text = os.environ.get("EMQ_NODE", "").strip()
    if not text:
        return None
    if (node := read_number(text)) is not None and node <= MAX_NODE:
        return node
    raise EmqError(f"EMQ_NODE must be a number from 0 to {MAX_NODE} or unset, not {text!r:.40}")


_process_minter: Minter | None = None
_process_lock = threading.RLock()


def process_minter() -> Minter:
    """Return the minter that :func:`mint` uses. Its node id is ``EMQ_NODE``, or one that `emq.connect` leases."""
    global _process_minter
    notice_fork()
    if _process_minter is None:
        with _process_lock:
            if _process_minter is None:
                minter = Minter(_configured_node())
                _process_minter = _process_minter or minter
    return _process_minter


def mint(namespace: str) -> str:
    """Return a new, unique id in ``namespace`` (three capital letters).

    Within a process, ids are strictly increasing. The function is thread-safe and never waits for the clock.

    Raises:
        MalformedId: the namespace is not three capital letters.
        EmqError: ``EMQ_NODE`` is not a number from 0 to 1023.
    """
    return encode(namespace, (_process_minter or process_minter()).snowflake())


def mint_many(namespace: str, count: int) -> list[str]:
    """Return ``count`` new ids (0 to 100,000) in ascending order, about ten times faster than :func:`mint`.

    Raises:
        MalformedId, EmqError: as for :func:`mint`.
        MalformedArgument: ``count`` is out of range.
    """
    return (_process_minter or process_minter()).mint_many(namespace, count)


def set_node(node: int, until: float = math.inf) -> None:
    """Set this process's node id, instead of leasing one in :func:`emq.connect`. See :meth:`Minter.set_node`."""
    process_minter().set_node(node, until)


@after_fork
def _change_nodes() -> None:
    global _process_lock
    _process_lock = threading.RLock()
    for minter in list(_minters):
        minter._forked()  # noqa: SLF001
