"""Compares the server time of emq's lease extension script with that of BullMQ's."""

from __future__ import annotations

import statistics
import time
from dataclasses import dataclass

import emq
from bench.floor import BareConnection
from emq.connection.resp import pack
from emq.keys import Keyspace

SIZES = (10, 100, 1_000)
ROUNDS = 60
_TOKEN = "0c5a7a44-1f2b-4a5e-9f3c-6f2f1c7f9d10:0"  # noqa: S105  # as long as BullMQ's tokens
_FIRST = 1_000_000  # BullMQ's job ids are sequential


@dataclass(frozen=True, slots=True)
class Extension:
    """The median milliseconds of one call of each script, and the median ratio of paired calls."""

    leases: int
    emq: float
    bullmq: float
    ratio: float


def compare(url: str, bullmq: str) -> list[Extension]:
    """Extend leases with both scripts in turn.

    Args:
        bullmq: the text of its ``extendLocks``.
    """
    with BareConnection(url) as server:
        return [_at(server, size, bullmq) for size in SIZES]


def _at(server: BareConnection, size: int, bullmq: str) -> Extension:
    server.command("FLUSHALL")
    calls = [_ours(server, size), _theirs(server, size, bullmq)]
    times: tuple[list[float], list[float]] = ([], [])
    for turn in range(-2, ROUNDS):  # the first two warm up
        for which in (0, 1) if turn % 2 else (1, 0):
            began = time.perf_counter()
            (reply,) = server.exchange([calls[which]])
            took = (time.perf_counter() - began) * 1000
            if reply != []:
                raise RuntimeError(f"leases were not extended: {reply!r:.200}")
            if turn >= 0:
                times[which].append(took)
    ratios = [ours / theirs for ours, theirs in zip(*times, strict=True)]
    ours, theirs = map(statistics.median, times)
    return Extension(size, ours, theirs, statistics.median(ratios))


def _ours(server: BareConnection, size: int) -> bytes:
    keys = Keyspace("bench")
    ids = [emq.mint("JOB") for _ in range(size)]
    for id in ids:
        server.command("HSET", keys.job(id), "state", "active", "attempts", "1", "payload", "x" * 100)
        server.command("ZADD", keys.active, 5, id)
    pairs = [word for id in ids for word in (id, "1")]
    return pack(("EVALSHA", server.load("extend_locks"), 2, keys.active, keys.base, 30_000, *pairs))


def _theirs(server: BareConnection, size: int, text: str) -> bytes:
    ids = [str(_FIRST + at) for at in range(size)]
    for id in ids:
        server.command("SET", f"bull:bench:{id}:lock", _TOKEN, "PX", 30_000)
    sha = server.command("SCRIPT", "LOAD", text)
    words = _msgpack([_TOKEN] * size), _msgpack(ids)
    return pack(("EVALSHA", sha, 1, "bull:bench:stalled", "bull:bench:", *words, 30_000))


def _msgpack(words: list[str]) -> bytes:
    """Encode a list of short strings as BullMQ does."""
    packed = [b"\xd9" + len(word).to_bytes(1, "big") + word.encode() for word in words]
    return b"\xdd" + len(words).to_bytes(4, "big") + b"".join(packed)
