"""Generate random calls of the native commands, from nearly valid to garbage, mixed with random state changes."""

from __future__ import annotations

import random
from collections.abc import Iterator

from emq.connection.resp import Word
from tests.emq.native.states import (
    IDS,
    LEASES,
    LEASES_WITH_START,
    ODD_IDS,
    ODD_LEASES,
    ODD_TOKENS,
    TOKENS,
    Commands,
)

BASES = ["emq:{fuzz}:", "emq:{fuzz.2}:", "", "x", "emq:{:"]


def commands(seed: int, calls: int) -> Iterator[Commands]:
    """Yield batches of commands that contain ``calls`` native calls in total."""
    rng = random.Random(seed)
    while calls > 0:
        burst = [_change(rng) for _ in range(rng.randrange(4))]
        size = min(calls, rng.randrange(1, 200))
        burst += [_call(rng) for _ in range(size)]
        calls -= size
        yield burst


def _change(rng: random.Random) -> tuple[Word, ...]:
    base, id = rng.choice(BASES), _id(rng)
    row = base.encode() + b"job:" + _bytes(id)
    active = base + "active"
    return rng.choice([
        ("HSET", row, "attempts", rng.choice([*TOKENS, *ODD_TOKENS]), "payload", "p"),
        ("HSET", row, "attempts", rng.choice(TOKENS), "lease_epoch", rng.choice(["", "0" * 40, "x" * 5_000])),
        ("HDEL", row, "attempts"),
        ("DEL", row),
        ("SET", row, "x"),
        ("ZADD", active, rng.randrange(10**12), id),
        ("ZREM", active, id),
        ("SET", active, "x") if rng.random() < 0.2 else ("ZADD", active, 1, id),
        ("DEL", active),
        ("PEXPIRE", row, rng.choice([1, 100_000])),
    ])  # fmt: skip


def _call(rng: random.Random) -> tuple[Word, ...]:
    if rng.random() < 0.05:
        words = [_word(rng) for _ in range(rng.randrange(12))]
        return (rng.choice(["EMQ.EXTEND", "emq.extends"]), *words)
    base = rng.choice(BASES[:2] * 5 + BASES)
    numkeys = "2" if rng.random() < 0.95 else _word(rng)
    active = base + "active" if rng.random() < 0.95 else _word(rng)
    lease = (
        rng.choice([*LEASES, *LEASES_WITH_START])
        if rng.random() < 0.9
        else rng.choice([*ODD_LEASES, _word(rng)])
    )
    if rng.random() < 0.4:
        id = _id(rng)
        row: Word = base.encode() + b"job:" + _bytes(id) if rng.random() < 0.95 else _word(rng)
        words = [numkeys, active, row, id, _token(rng), lease]
        return ("EMQ.EXTEND", *(words if rng.random() < 0.97 else words[: rng.randrange(7)]))
    count = rng.choice([0, 1, 2, 5, 20]) if rng.random() < 0.999 else 20_000
    pairs = [word for _ in range(count) for word in (_id(rng), _token(rng))]
    words = [numkeys, active, base if rng.random() < 0.95 else _word(rng), lease, *pairs]
    if rng.random() < 0.05:
        words = words[: rng.randrange(len(words) + 1)]
    return ("EMQ.EXTENDS", *words)


def _id(rng: random.Random) -> Word:
    return _word(rng) if rng.random() < 0.05 else rng.choice([*IDS, *ODD_IDS])


def _token(rng: random.Random) -> Word:
    return rng.choice(ODD_TOKENS) if rng.random() < 0.1 else rng.choice(TOKENS)


def _word(rng: random.Random) -> Word:
    size = rng.choice([0, 1, 2, 6, 7, 15, 16, 100]) if rng.random() < 0.995 else 100_000
    return rng.randbytes(size) if rng.random() < 0.7 else b"{" * size


def _bytes(id: Word) -> bytes:
    return id if isinstance(id, bytes) else str(id).encode()
