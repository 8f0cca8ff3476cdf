"""Random queue states and lease extensions, as commands for either executor (script or native)."""

from __future__ import annotations

import random
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, TypeAlias

from emq.connection.resp import ServerError, Word
from emq.scripts import script

IDS: list[Word] = [f"JOB0KHTOWnGL{at:02}" for at in range(8)]
ODD_IDS: list[Word] = ["", "x", "a:b", b"\x00\xff", "JOB0KHTOWnGLuA ", "emq:{", "é" * 40]
TOKENS: list[Word] = ["1", "2", "7"]
ODD_TOKENS: list[Word] = ["01", " 1", "1e0", "", "-1", "1.0", "999999999999999999999", b"1\x00"]
LEASES: list[Word] = ["1", "5000", "600000", "999999999999999"]
ODD_LEASES: list[Word] = [
    "0",
    "05",
    " 5",
    "5 ",
    "1e3",
    "-5",
    "+5",
    "0x10",
    "",
    "1000000000000000",
    "5.0",
    b"5\x00",
    "5@",
    "@5",
    "5@0",
    "0@5",
    "5@5@5",
]
LEASES_WITH_START: list[Word] = ["5000@1700000000000", "1@2"]  # with an explicit start time; batch calls only
FAR = 4_000_000_000_000_000  # a score that no extension produces

Commands: TypeAlias = list[tuple[Word, ...]]


@dataclass(frozen=True)
class Call:
    """One extension; ``{}`` in a key stands for the base."""

    single: bool
    numkeys: str
    keys: tuple[str, ...]
    args: tuple[Word, ...]

    @property
    def malformed(self) -> bool:
        """Whether there are too few arguments, or one is left over."""
        return len(self.args) < 3 if self.single else len(self.args) % 2 == 0

    def as_script(self, base: str) -> tuple[Word, ...]:
        name = "extend_lock" if self.single else "extend_locks"
        return ("EVALSHA", script(name).sha, *self._words(base))

    def as_native(self, base: str) -> tuple[Word, ...]:
        return ("EMQ.EXTEND" if self.single else "EMQ.EXTENDS", *self._words(base))

    def _words(self, base: str) -> tuple[Word, ...]:
        return (self.numkeys, *(key.replace("{}", base, 1) for key in self.keys), *self.args)


@dataclass(frozen=True)
class State:
    """The contents of a queue before an extension."""

    rows: dict[Word, tuple[Any, ...]]
    active: tuple[Any, ...]

    def commands(self, base: str) -> Commands:
        """Return the commands that create this state."""
        made: Commands = []
        for id, (command, *words) in self.rows.items():
            made.append((command, row_key(base, id), *words))
        if self.active:
            command, *words = self.active
            made.append((command, base + "active", *words))
        return made

    def read_commands(self, base: str) -> Commands:
        """Return the commands that read this state back."""
        reads: Commands = [("ZRANGE", base + "active", 0, -1, "WITHSCORES"), ("DUMP", base + "active")]
        for id in self.rows:
            reads += [("HGETALL", row_key(base, id)), ("DUMP", row_key(base, id))]
        return reads


def row_key(base: str, id: Word) -> bytes:
    raw = id if isinstance(id, bytes) else str(id).encode()
    return f"{base}job:".encode() + raw


def random_state(rng: random.Random, ids: Sequence[Word]) -> State:
    rows: dict[Word, tuple[Any, ...]] = {}
    members: list[Any] = []
    for id in ids:
        shape = rng.random()
        if shape < 0.05:
            rows[id] = rng.choice(
                [("SET", "x"), ("RPUSH", "attempts"), ("ZADD", 1, "attempts"), ("SADD", "x")]
            )
        elif shape < 0.1:
            rows[id] = ("HSET", "state", "active", "payload", "p")
        elif shape < 0.85:
            token = rng.choice(ODD_TOKENS) if rng.random() < 0.1 else rng.choice(TOKENS)
            stamp = ("lease_epoch", "0" * 40) if rng.random() < 0.2 else ()
            rows[id] = ("HSET", "state", "active", "attempts", token, "payload", "p", *stamp)
        if rng.random() < 0.8:
            members += [rng.choice([1, 5_000, FAR, "inf"]), id]
    if rng.random() < 0.03:
        return State(rows, rng.choice([("SET", "x"), ("HSET", "a", "b")]))
    return State(rows, ("ZADD", *members) if members else ())


def random_call(rng: random.Random, ids: Sequence[Word], state: State) -> Call:
    single = rng.random() < 0.3
    lease = rng.choice(ODD_LEASES) if rng.random() < 0.1 else rng.choice([*LEASES, *LEASES_WITH_START])
    numkeys = rng.choice(["1", "3"]) if rng.random() < 0.03 else "2"
    active = (
        rng.choice(["{}pending", "emq:{other}:active", "active", "{}"]) if rng.random() < 0.05 else "{}active"
    )
    if single:
        id = rng.choice(ids)
        shown = id.decode("latin1") if isinstance(id, bytes) else str(id)
        row = rng.choice(["{}job:", "{}job:other", "emq:{other}:job:" + shown]) if rng.random() < 0.05 else ""
        if not row and isinstance(id, bytes):
            id = shown = "x"
        args: tuple[Word, ...] = (id, _token(rng, id, state), lease)
        if rng.random() < 0.03:
            args = args[: rng.randrange(3)]
        return Call(True, numkeys, (active, row or "{}job:" + shown), args)
    base = rng.choice(["emq:{other}:", "", "{}x"]) if rng.random() < 0.03 else "{}"
    pairs: list[Word] = []
    for _ in range(rng.choice([0, 1, 2, 3, 8, 20])):
        id = rng.choice(ids)
        pairs += [id, _token(rng, id, state)]
    if rng.random() < 0.05:
        pairs.append(rng.choice(ids))
    return Call(False, numkeys, (active, base), (lease, *pairs))


def _token(rng: random.Random, id: Word, state: State) -> Word:
    """Return a token for the job, usually the correct one."""
    command, *words = state.rows.get(id, ("",))
    if command == "HSET" and "attempts" in words and rng.random() < 0.8:
        right: Word = words[words.index("attempts") + 1]
        return right
    return rng.choice(ODD_TOKENS if rng.random() < 0.2 else TOKENS)


def random_ids(rng: random.Random) -> list[Word]:
    return [*rng.sample(IDS, 5), *rng.sample(ODD_IDS, rng.choice([0, 0, 1, 2]))]


def normalize_reply(reply: Any) -> Any:
    """Normalize a reply for comparison: an error becomes "!" and its code."""
    return f"!{reply.code}" if isinstance(reply, ServerError) else reply
