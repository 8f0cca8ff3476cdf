"""Branded ids: three capital letters and eleven base62 digits of a 63-bit snowflake; and ids for the groups of lanes.

The snowflake is ``ms << 22 | node << 12 | seq``, with ``ms`` counted from 2024-01-01T00:00:00Z. The digits are in
ASCII order and padded with ``0``, so the byte order of two ids of one namespace is the order in which they were
minted.

Minting: ids that never repeat in a process and never go back, whatever the clock does.

A minter remembers ``ms << 12 | seq`` of its last id. The next is the clock's, or the last plus one where the clock
stands still or stepped back. So the 4097th id of a millisecond borrows from the next one, and nothing ever waits.

Two processes differ by their node id (0 to 1023), which `emq.connect` leases for each. Before the first connection,
after the last, and where a server gives none out, a process may share its number with another. Then it begins each
millisecond at a place of its own as well: with 21 bits of chance, two of them hardly ever meet. So does who has a
lease: a server that was restarted without its data gives the same number to another, until the first renews it.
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

from .clock import now as monotonic
from .compat.calls import argument_aliases
from .errors import EmqError, MalformedArgument, MalformedId, NodeLapsed

EPOCH_MS = 1_704_067_200_000
"""2024-01-01T00:00:00Z in unix milliseconds."""

LENGTH = 14
"""Characters of an id, each one byte."""

MAX_NODE = 1023
MAX_SEQ = 4095
MAX_SNOWFLAKE = 2**63 - 1

_DIGITS = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
_VALUE = {digit: value for value, digit in enumerate(_DIGITS)}
_PAIRS = tuple(high + low for high in _DIGITS for low in _DIGITS)
_HIGHEST = "AzL8n0Y58m7"

_LAST_FOUR = 62**4
_AT_ONCE = 1_000

_well_formed = re.compile(r"[A-Z]{3}[0-9A][0-9A-Za-z]{10}").fullmatch
_all_well_formed = re.compile(r"(?:[A-Z]{3}[0-9][0-9A-Za-z]{10}\n)*+").fullmatch
_all_jobs = re.compile(r"(?:JOB[0-9][0-9A-Za-z]{10}\n)*+").fullmatch
_namespace = re.compile(r"[A-Z]{3}").fullmatch


@dataclass(frozen=True, slots=True)
class BrandedId:
    """What a branded id says: its namespace, its number, and when, where and in which turn it was minted."""

    namespace: str
    snowflake: int
    unix_ms: int
    node: int
    seq: int

    def __str__(self) -> str:
        return encode(self.namespace, self.snowflake)


def is_valid(id: object, namespace: str | None = None) -> bool:
    """Whether ``id`` is a well-formed branded id, of ``namespace`` when one is given."""
    return (
        isinstance(id, str)
        and _well_formed(id) is not None
        and id[3:] <= _HIGHEST
        and (namespace is None or id[:3] == namespace)
    )


def surely_valid(ids: Sequence[str], namespace: Literal["JOB"] | None = None) -> bool:
    """Whether all of ``ids`` are well-formed ids of ``namespace`` (``JOB``, or any), found out all at once.

    False when one of them is not, or was minted so late (from the year 2087 on) that it must be looked at closely.
    """
    matches = _all_jobs if namespace else _all_well_formed
    for at in range(0, len(ids), _AT_ONCE):
        some = ids[at : at + _AT_ONCE]
        try:
            text = "\n".join(some) + "\n"
        except TypeError:
            return False
        # An id with a line of its own inside would be two matches, and make the text too long.
        if len(text) != (LENGTH + 1) * len(some) or matches(text) is None:
            return False
    return True


def gate(id: str) -> str:
    """Return ``id`` unchanged if it is well formed: the door every id passes before it becomes part of a key.

    Raises:
        MalformedId: it is not.
    """
    if is_valid(id):
        return id
    raise MalformedId(
        f"{id!r:.60} is not a branded id: three capital letters and eleven of 0-9A-Za-z, "
        f"at most {_HIGHEST}; emq.mint('JOB') makes one"
    )


def gate_group(group: str) -> str:
    """As :func:`gate`, for the id of a group.

    Raises:
        MalformedId: it is not well formed.
    """
    if is_valid(group):
        return group
    raise MalformedId(f"{group!r:.60} is no group; emq.group('CUS', 7) makes one, of a number or of a text")


def encode(namespace: str, snowflake: int) -> str:
    """The id of ``snowflake`` (0 to 2**63 - 1) in ``namespace`` (three capital letters).

    Raises:
        MalformedId: either is out of range.
    """
    if not 0 <= snowflake <= MAX_SNOWFLAKE:
        raise MalformedId(f"a snowflake is a number from 0 to 2**63 - 1, not {snowflake}")
    first, last = divmod(snowflake, _LAST_FOUR)
    return _first_ten(namespace, first) + _PAIRS[last // 3844] + _PAIRS[last % 3844]


def encode_run(namespace: str, first: int, count: int) -> list[str]:
    """The ids of ``count`` snowflakes in a row, beginning with ``first``: all but their last two digits are made once.

    Raises:
        MalformedId: as for :func:`encode`.
    """
    ids: list[str] = []
    while count > 0:
        at = first % len(_PAIRS)
        head = encode(namespace, first)[:-2]
        some = _PAIRS[at : at + count]
        ids += [head + pair for pair in some]
        first, count = first + len(some), count - len(some)
    return ids


@functools.lru_cache(maxsize=64)
def _first_ten(namespace: str, rest: int) -> str:
    """What ids of one namespace have in common for three milliseconds or so: all but their last four digits."""
    if not _namespace(namespace):
        raise MalformedId(f"a namespace is three capital letters, not {namespace!r:.60}")
    rest, c = divmod(rest, 3844)
    rest, b = divmod(rest, 3844)
    first, a = divmod(rest, 3844)
    return f"{namespace}{_DIGITS[first]}{_PAIRS[a]}{_PAIRS[b]}{_PAIRS[c]}"


def parse(id: str) -> BrandedId:
    """Read an id back into its parts; ``unix_ms`` is the mint time in unix milliseconds.

    Raises:
        MalformedId: ``id`` is not well formed.
    """
    gate(id)
    snowflake = 0
    for digit in id[3:]:
        snowflake = snowflake * 62 + _VALUE[digit]
    return BrandedId(
        namespace=id[:3],
        snowflake=snowflake,
        unix_ms=(snowflake >> 22) + EPOCH_MS,
        node=snowflake >> 12 & MAX_NODE,
        seq=snowflake & MAX_SEQ,
    )


_BOUND = 2**62
_whole_number = re.compile(r"0|-?[1-9][0-9]{0,18}").fullmatch


@argument_aliases(number="of")
def group(namespace: str, of: int | str) -> str:
    """The group of a number or a text in ``namespace``: the same one always has the same group.

    No two numbers share a group. Negative ones have groups of their own, as Telegram's chats need: 0, -1, 1, -2, 2 ...
    are numbered 0, 1, 2, 3, 4 ..., and that is what the id carries.

    Of a text, such as a UUID, the id carries a digest of 62 bits. That two of a million texts share a group has
    a chance of one in nine million, and then they share a lane and its limit. A text that spells a number is that
    number.

    Args:
        namespace: three capital letters.
        of: a number from -2**62 to 2**62 - 1, or a text that is not empty.

    Raises:
        MalformedId: the namespace is not three capital letters.
        MalformedArgument: the number is out of range, or it is neither.
    """
    number = _numbered(of) if isinstance(of, str) and of else of
    if type(number) is not int or not -_BOUND <= number < _BOUND:
        raise MalformedArgument(
            f"a group is made of a whole number of at most 62 bits or of a text, not of {of!r:.40}; "
            "of anything else, str(...) is a text"
        )
    return encode(namespace, 2 * number if number >= 0 else -2 * number - 1)


def _numbered(text: str) -> int:
    if _whole_number(text) and -_BOUND <= int(text) < _BOUND:
        return int(text)
    digest = hashlib.blake2b(text.encode(errors="surrogatepass"), digest_size=8).digest()
    return int.from_bytes(digest) >> 2


def group_number(group: str) -> int:
    """The number that :func:`group` made ``group`` of; of a text, its digest.

    Raises:
        MalformedId: ``group`` is not a branded id.
    """
    folded = parse(group).snowflake
    return folded >> 1 if folded % 2 == 0 else -(folded >> 1) - 1


ECHOMQ_NODE = 68
"""The number that every EchoMQ node mints with unless it is told another; emq neither leases nor draws it."""

NODES = tuple(node for node in range(MAX_NODE + 1) if node != ECHOMQ_NODE)

MOST_AT_ONCE = 100_000
"""Ids of one :func:`mint_many`: they run ahead of the clock, by a millisecond for each 4,096."""

_UPPER_HALF = (MAX_SEQ + 1) // 2
"""Where those who share a number begin: one who has it for itself begins below and rarely comes this far."""

_EPOCH = EPOCH_MS << 12
_NEVER = 1 << 80


def unix_ms() -> int:
    """The wall clock, unix milliseconds."""
    return time.time_ns() // 1_000_000


def _checked(node: int) -> int:
    if not 0 <= node <= MAX_NODE:
        raise EmqError(f"a node id is a number from 0 to {MAX_NODE}, not {node}")
    return node


class Minter:
    """Mints ids on one node; safe to share between threads, in signal handlers, and across a fork.

    After a fork the child's minter moves to a node that neither its parent nor an earlier ancestor used,
    drawn at random: a child never repeats an id of its parent.

    Args:
        node: this minter's node id, 0 to 1023; drawn at random if none is given, and then `emq.connect` may
            give it a better one.
        clock: the wall clock, unix milliseconds.
    """

    def __init__(self, node: int | None = None, clock: Callable[[], int] = unix_ms) -> None:
        self._clock = clock
        self._last = -1
        self._expires_at = math.inf
        self._lock = threading.RLock()
        self._node = secrets.choice(NODES) if node is None else _checked(node)
        self._used = {self._node}
        self.chosen: bool = node is not None
        """Whether somebody chose the node, so that none is to be leased."""
        if node is None:
            self._share()
        else:
            self._own(_NEVER)
        _minters.add(self)

    def __repr__(self) -> str:
        return f"<Minter on node {self._node}>"

    @property
    def node(self) -> int:
        """The node id that the next id will carry."""
        return self._node

    def set_node(self, node: int, until: float = math.inf) -> None:
        """Mint on ``node`` from now on, whatever `emq.connect` finds.

        Ids keep increasing across the change: the first id on another node is in a later millisecond.
        From ``until`` on, in seconds of `emq.clock.now`, minting raises ``NodeLapsed``.
        """
        _checked(node)
        with self._lock:
            self.chosen = True
            self._move(node)
            self._expires_at = until
            self._own(_NEVER if until == math.inf else -_NEVER)  # the latter has `_turn` check every id

    def lease(self, node: int, until_ms: int) -> None:
        """Mint on ``node``, which is nobody else's up to ``until_ms``, unix milliseconds."""
        with self._lock:
            if not self.chosen:
                self._move(node)
                self._own((until_ms << 12) - _EPOCH, first=secrets.randbelow(_UPPER_HALF // 2))

    def share(self) -> None:
        """Others may mint on the same node from now on."""
        with self._lock:
            if not self.chosen:
                self._share()

    @property
    def is_alone(self) -> bool:
        """Whether nobody else mints on the node now, as far as can be known."""
        return self._start > _EPOCH - _UPPER_HALF and (self._clock() << 12) - _EPOCH < self._alone_until

    def snowflake(self) -> int:
        """The next number."""
        with self._lock:
            self._last = turn = self._turn()
            return (turn >> 12) << 22 | self._node << 12 | (turn & MAX_SEQ)

    def mint(self, namespace: str) -> str:
        """A new id in ``namespace`` (three capital letters).

        Raises:
            MalformedId: the namespace is not three capital letters.
        """
        return encode(namespace, self.snowflake())

    def mint_many(self, namespace: str, count: int) -> list[str]:
        """``count`` new ids (0 to 100,000) in ``namespace``, in their order, under one reading of the clock.

        Raises:
            MalformedId: the namespace is not three capital letters.
            MalformedArgument: ``count`` is out of range.
        """
        if type(count) is not int or not 0 <= count <= MOST_AT_ONCE:
            raise MalformedArgument(
                f"count is {count!r:.40}: give a whole number from 0 to {MOST_AT_ONCE:,}, and call again for more"
            )
        with self._lock:
            turn, node = self._turn(), self._node
            self._last = turn + count - 1
        end = turn + count
        ids: list[str] = []
        while turn < end:
            next_ms = (turn | MAX_SEQ) + 1
            first = (turn >> 12) << 22 | node << 12 | (turn & MAX_SEQ)
            ids += encode_run(namespace, first, min(next_ms, end) - turn)
            turn = next_ms
        return ids

    def _turn(self) -> int:
        """The place of the next id: milliseconds since the epoch, and the sequence in its last 12 bits.

        A signal handler may mint while this thread does. It runs where something is called, so between the reading of
        ``_last`` here and its writing by whoever asked, nothing is.
        """
        now = self._clock() << 12
        turn = now - self._start
        if turn >= self._alone_until:
            if not self.chosen:
                self._share()
                turn = now - self._start
            elif monotonic() >= self._expires_at:
                raise NodeLapsed(
                    f"the lease of node id {self._node} has expired; lease or set a node id again"
                )
        return turn if turn > self._last else self._last + 1

    def _own(self, until: int, first: int = 0) -> None:
        """Begin each millisecond at ``first``, far below its upper half."""
        self._start, self._alone_until = _EPOCH - first, until

    def _share(self) -> None:
        """Begin each millisecond somewhere in its upper half from now on."""
        first = _UPPER_HALF + secrets.randbelow(_UPPER_HALF)
        self._start, self._alone_until = _EPOCH - first, _NEVER

    def _move(self, node: int) -> None:
        if node != self._node:
            self._last |= MAX_SEQ  # -1 as well stays what it is
            self._node = node
            self._used.add(node)

    def _forked(self) -> None:
        # The lock may have been held by a thread that does not exist in the child.
        self._lock = threading.RLock()
        free = [node for node in NODES if node not in self._used]
        self._move(secrets.choice(free or NODES))
        self.chosen = False
        self._share()


_minters: weakref.WeakSet[Minter] = weakref.WeakSet()


def _configured_node() -> int | None:
    text = os.environ.get("EMQ_NODE", "").strip()
    if not text:
        return None
    if text.isascii() and text.isdigit() and int(text) <= MAX_NODE:
        return int(text)
    raise EmqError(f"EMQ_NODE is {text!r:.40}; set it to a number from 0 to {MAX_NODE}, or unset it")


_process_minter: Minter | None = None
_process_lock = threading.RLock()


def process_minter() -> Minter:
    """The minter behind :func:`mint`: on the node of ``EMQ_NODE``, else on one that `emq.connect` leases."""
    global _process_minter
    if _process_minter is None:
        with _process_lock:
            if _process_minter is None:
                made = Minter(_configured_node())
                _process_minter = _process_minter or made
    return _process_minter


def mint(namespace: str) -> str:
    """A new id in ``namespace`` (three capital letters) that no other call in this process ever returns.

    Ids of one process increase strictly. Thread-safe; never blocks on the clock.

    Raises:
        MalformedId: the namespace is not three capital letters.
        EmqError: ``EMQ_NODE`` is not a number from 0 to 1023.
    """
    return (_process_minter or process_minter()).mint(namespace)


def mint_many(namespace: str, count: int) -> list[str]:
    """``count`` new ids (0 to 100,000) in ``namespace``, in their order: as :func:`mint`, at a tenth of its price.

    Raises:
        MalformedId, EmqError: as for :func:`mint`.
        MalformedArgument: ``count`` is out of range.
    """
    return (_process_minter or process_minter()).mint_many(namespace, count)


def set_node(node: int, until: float = math.inf) -> None:
    """Mint on ``node`` in this process from now on, whatever :func:`emq.connect` finds; see :meth:`Minter.set_node`."""
    process_minter().set_node(node, until)


def _after_fork() -> None:
    global _process_lock
    _process_lock = threading.RLock()
    for minter in list(_minters):
        minter._forked()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
