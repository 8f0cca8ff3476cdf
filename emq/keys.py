"""The key names of a queue, and their cluster slot. docs/contributing/emq/keys.md describes each key.

A queue's keys share the hash tag ``{<queue>}``, so all of them are in one slot.

Every script call declares the queue's base, ``emq:{<queue>}:``, and at least one other key. The base never exists as a
key, so while the slot is migrating, neither the source node nor the target node runs the call.
See "Slot migration" in docs/contributing/emq/keys.md.
"""

from __future__ import annotations

import binascii
import functools
import re

from .errors import MalformedQueue
from .ids import gate, gate_group
from .limits import QUEUE_CHARS

SHARED_BASE = "{emq}:"
"""The prefix of the keys that belong to no queue. All of them are in one slot."""

NODE_KEYS = (SHARED_BASE + "node:", SHARED_BASE)
"""The KEYS of lua/lease_node.lua."""

VERSION_KEY = SHARED_BASE + "version"
PROTOCOL_VERSION = "echomq:3.0.0"
LANE_SUFFIX = ":pending"

_QUEUE_NAME = f"[A-Za-z0-9._-]{{1,{QUEUE_CHARS}}}"
_is_queue_name = re.compile(_QUEUE_NAME).fullmatch
_match_queue_key = re.compile(rb"emq:\{(%b)\}:" % _QUEUE_NAME.encode()).match
_match_wake_key = re.compile(rb"\{emq\}:outbox:(%b)" % _QUEUE_NAME.encode()).fullmatch

QUEUE_KEYS_PATTERN = "emq:{*}:[^j]*"
"""Matches the keys of all queues, except the per-job keys, which are too numerous to return, and the journal,
so that a heartbeat does not bring a deleted queue back."""


def require_queue_name(name: object) -> None:
    """Raise ``MalformedQueue`` unless a queue can have this name."""
    if not isinstance(name, str) or not _is_queue_name(name) or name == "emq":
        raise MalformedQueue(
            f"{name!r:.60} is not a valid queue name: "
            f"use 1 to {QUEUE_CHARS} characters from A-Za-z0-9._-, other than 'emq'"
        )


class Keyspace:
    """The key names of one queue. Creating a keyspace does not open a connection.

    Methods that take an id or a group raise ``MalformedId`` if the argument is not a branded id.

    Raises:
        MalformedQueue: the name is not 1 to 128 characters from ``A-Za-z0-9._-``, or is the reserved name ``emq``.
    """

    __slots__ = (
        "active", "base", "cancels", "completed", "cron", "dead", "deaths", "declarations", "declared", "events",
        "gactive", "glimit", "gnames", "gordered", "grate", "groups", "gweight", "hooks", "journal", "lanes", "meta",
        "outbox", "own_wake", "parents", "paused", "pending", "poison", "projects", "queue", "repeat", "resting",
        "ring", "row", "schedule", "schedule_owners", "signal_details", "stopping", "turn", "wake",
    )  # fmt: skip

    def __init__(self, queue: str) -> None:
        require_queue_name(queue)
        self.queue: str = queue
        base = f"emq:{{{queue}}}:"
        self.base: str = base
        self.row: str = base + "job:"  # a prefix; append an id that `gate` has validated
        self.lanes: str = base + "g:"  # a prefix; append a validated group and LANE_SUFFIX
        self.pending: str = base + "pending"
        self.active: str = base + "active"
        self.schedule: str = base + "schedule"
        self.dead: str = base + "dead"
        self.completed: str = base + "completed"
        self.deaths: str = base + "deaths"
        self.hooks: str = base + "hooks"
        self.repeat: str = base + "repeat"
        self.cron: str = base + "cron"
        self.declarations: str = base + "declarations"
        self.declared: str = base + "declared:"  # a prefix; append the name of a declaration
        self.schedule_owners: str = base + "schedule_owners"
        self.journal: str = base + "journal:"  # a prefix
        self.projects: str = self.journal + "projects"
        self.meta: str = base + "meta"
        self.events: str = base + "events"
        self.ring: str = base + "ring"
        self.resting: str = base + "resting"
        self.paused: str = base + "paused"
        self.glimit: str = base + "glimit"
        self.gactive: str = base + "gactive"
        self.stopping: str = base + "stopping"
        self.gweight: str = base + "gweight"
        self.gordered: str = base + "gordered"
        self.gnames: str = base + "gnames"
        self.grate: str = base + "grate"
        self.groups: str = base + "groups"
        self.turn: str = base + "turn"
        self.wake: str = base + "wake"
        self.own_wake: str = base + "wake:emq"
        self.parents: str = base + "parents"
        self.outbox: str = base + "flow:outbox"
        self.signal_details: str = base + "flow:details"
        self.cancels: str = base + "flow:cancels"
        self.poison: str = base + "flow:poison"

    def __repr__(self) -> str:
        return f"<Keyspace {self.base}*>"

    def job(self, id: str) -> str:
        """Return the key of the hash that stores a job."""
        return self.row + gate(id)

    def lane(self, group: str) -> str:
        """Return the key of a lane's waiting jobs."""
        return f"{self.lanes}{gate_group(group)}{LANE_SUFFIX}"

    def history(self, task: str) -> str:
        """Return the key of the records of a task's completed jobs."""
        return f"{self.completed}:{task}"

    def logs(self, id: str) -> str:
        """Return the key of a job's log."""
        return self.job(id) + ":logs"

    def heard(self, id: str, what: str) -> str:
        """Return the key of the hash that records a parent's ``processed``, ``failed`` or ``unsuccessful`` children."""
        return f"{self.job(id)}:{what}"

    def dedup(self, dedup_id: str) -> str:
        """Return the key that stores which job holds a deduplication key."""
        return f"{self.base}de:{dedup_id}"

    def record(self, name: str) -> str:
        """Return the key of a repeat's settings."""
        return f"{self.repeat}:{name}"

    def metric(self, name: str) -> str:
        """Return the key of the counter ``completed``, ``failed`` or ``dropped``, a hash with the field ``count``."""
        return f"{self.base}metrics:{name}"


def wake_key(queue: str) -> str:
    """Return the list that wakes a relay for a queue's rows. All are in one slot, so that one command waits for any."""
    return f"{SHARED_BASE}outbox:{queue}"


def queue_name_from_key(key: bytes, *, wakes: bool = False) -> str | None:
    """Return the name of the queue that a key belongs to, or ``None``. With ``wakes``, its `wake_key` does too."""
    match = _match_queue_key(key) or (_match_wake_key(key) if wakes else None)
    return None if match is None or match[1] == b"emq" else match[1].decode()


def slot(key: str | bytes) -> int:
    """Return the cluster slot of a key: the CRC16 of its hash tag, or of the whole key if it has none."""
    raw = key.encode() if isinstance(key, str) else key
    start = raw.find(b"{")
    if start >= 0:
        end = raw.find(b"}", start + 1)
        if end > start + 1:
            raw = raw[start + 1 : end]
    return binascii.crc_hqx(raw, 0) % 16384


@functools.lru_cache(maxsize=1_000)
def keys_of(queue: str) -> Keyspace:
    """Return the keyspace of a queue whose name is valid. This is for paths on which creating one would be too slow."""
    return Keyspace(queue)
