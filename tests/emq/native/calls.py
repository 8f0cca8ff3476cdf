"""Jobs and calls of the native commands, as raw words."""

from __future__ import annotations

from emq.connection.resp import Word
from emq.keys import Keyspace
from tests.emq.native.raw import Raw

ONE, TWO, THREE = (f"JOB0KHTOWnGLu{at}" for at in "ABC")


def make_job(raw: Raw, k: Keyspace, id: str, fence: str = "1", *, active: bool = True) -> None:
    raw.ask("HSET", k.job(id), "state", "active", "attempts", fence, "payload", "x")
    if active:
        raw.ask("ZADD", k.active, 5, id)


def extend_one(k: Keyspace, id: str, fence: Word = "1", lease: Word = "5000") -> tuple[Word, ...]:
    return ("EMQ.EXTEND", "2", k.active, k.job(id), id, fence, lease)


def extend_many(k: Keyspace, *pairs: Word, lease: Word = "5000") -> tuple[Word, ...]:
    return ("EMQ.EXTENDS", "2", k.active, k.base, lease, *pairs)
