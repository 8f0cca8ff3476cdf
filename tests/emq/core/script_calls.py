"""A call of every queue script, a connector that records them, and the parser of the scripts' headers."""

from __future__ import annotations

import contextlib
import itertools
import re
from collections.abc import Awaitable, Callable, Iterator, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from types import SimpleNamespace
from typing import Any, cast

import hiredis

import emq
from emq.connection.nodes import NodeKeeper
from emq.keys import Keyspace
from emq.keys import slot as slot_of
from emq.monitoring import facts, journal
from emq.monitoring.previews import Previews
from emq.outbox.receipts import Receipts
from emq.outbox.rows import Row
from emq.queue import deaths, job_lookup, task_jobs, tick
from emq.queue.admin import Admin
from emq.queue.completed import CompletedJobs
from emq.queue.lane_sweep import LaneSweep
from emq.queue.repeats import Repeats
from emq.queue.search import Search
from emq.scripts import folder
from emq.worker.upkeep import permissions

VERBS = sorted(path.stem for path in folder().glob("*.lua"))
ID = "JOB0KHTOWnGLuA"
GROUP = "PRT0KHTxoFhxxo"
FLOW = emq.Flow((ID, b""), [("JOB0KHTOWnGLuB", b"")])
NEVER = datetime(2030, 1, 1, tzinfo=UTC)
Call = Callable[[emq.Queue, Admin], Awaitable[Any]]


@dataclass
class Header:
    """A parsed Lua header: numbered KEYS and ARGV, the keys that the script builds, and its replies."""

    title: str
    keys: dict[int, str] = field(default_factory=dict)
    args: dict[int, str] = field(default_factory=dict)
    built: set[str] = field(default_factory=set)
    replies: set[str] = field(default_factory=set)
    width: int = 0
    when_full: str = ""


def script_file_text(verb: str) -> str:
    return (folder() / f"{verb}.lua").read_text()


def header(verb: str) -> Header:
    comment = script_file_text(verb).split("]]", 1)[0].removeprefix("--[[\n")
    found, section = Header(comment.splitlines()[0]), ""
    for line in comment.splitlines()[1:]:
        start = re.match(r"(KEYS|ARGV|BUILT|REPLY|FULL) ", line)
        section = start[1] if start else (section if line.startswith("  ") else "")
        words = line[7:].split()
        if section in ("KEYS", "ARGV") and words and words[0].isdigit():
            (found.keys if section == "KEYS" else found.args)[int(words[0])] = words[1]
        elif section == "ARGV" and words:
            found.width = len(re.findall(r"\w+", re.split(r"  +", line[7:])[0])) - 1
        elif section == "BUILT":
            found.built.add(words[0])
        elif section == "REPLY":
            found.replies.add(words[0])
        elif section == "FULL":
            found.when_full = words[0].removesuffix(":")
    return found


class Recorder:
    """A fake connector that records the script calls of a method."""

    def __init__(self, reply: Any) -> None:
        self.reply = reply
        self.remember_ms = 0
        self.link = SimpleNamespace(database=0)
        self.there: dict[tuple[Any, ...], Any] = {}
        self.outboxes: dict[str, bytes] = {}
        self.sent: list[tuple[str, Sequence[str], Sequence[Any]]] = []

    async def run(self, script: emq.Script, keys: Sequence[str], args: Sequence[Any], **_: Any) -> Any:
        self.sent.append((script.name, keys, args))
        return self.reply

    async def scan_with(self, script: emq.Script, keys: Sequence[str], args: Sequence[Any]) -> Any:
        reply = await self.run(script, keys, ("0", *args))
        yield [b"0"] if script.name == "lane_scan" else reply

    async def command(self, *words: Any) -> list[Any]:
        if words[0] == "HMGET":
            return [None] * len(words[2:])
        return [self.outboxes.pop(words[1])] if words[1] in self.outboxes else []

    async def clock(self, key: str) -> int:
        return 0

    async def pipeline(self, commands: Sequence[Any]) -> list[Any]:
        return [
            await self.command(*words) if words[0] == "LRANGE" else self.there.get(words[:2], 0)
            for words in commands
        ]

    async def flush(
        self, script: emq.Script, calls: Sequence[Any], unanswered: int | None = None
    ) -> list[Any]:
        for keys, args, *columns in calls:
            self.sent.append((script.name, keys, [*args, *itertools.chain(*itertools.chain(*columns))]))
        return [self.reply] * len(calls)

    async def flush_frames(self, script: emq.Script, key: str, frames: Sequence[bytes]) -> list[Any]:
        for frame in frames:
            reader = hiredis.Reader(encoding="utf-8")  # a command is encoded like an array reply
            reader.feed(frame)
            verb, sha, count, *words = reader.gets()
            assert (verb, sha, reader.gets()) == ("EVALSHA", script.sha, False)
            assert slot_of(key) == slot_of(words[0])
            self.sent.append((script.name, words[: int(count)], words[int(count) :]))
        return [self.reply] * len(frames)


async def fire(jobs: emq.Queue) -> None:
    """Fire a repeat that is due."""
    keys, recorder = Keyspace("cm"), cast(Recorder, jobs._conn)
    recorder.there = {
        ("ZRANGE", keys.repeat): [b"x", b"5"],
        ("ZRANGE", keys.cron): [],
        ("HMGET", keys.record("x").encode()): [b"5", None, b"", None, None],
    }
    await Repeats(jobs._conn, "cm", clock=lambda: 5).fire()


async def deliver(jobs: emq.Queue, outbox: str) -> None:
    """Deliver one signal from an outbox."""
    cast(Recorder, jobs._conn).outboxes[outbox] = f"cm\0{ID}\0{ID}\0{5}".encode()
    await jobs.flows.deliver()


@contextlib.contextmanager
def recording_only(jobs: emq.Queue, verb: str) -> Iterator[None]:
    """Record the calls of one script, for a method that runs several."""
    sent = cast(Recorder, jobs._conn).sent
    before = len(sent)
    yield
    sent[before:] = [call for call in sent[before:] if call[0] == verb]


async def link(jobs: emq.Queue) -> None:
    with recording_only(jobs, "flow_link"):
        await jobs.flows.enqueue(emq.Flow((ID, b""), [emq.Child(("JOB0KHTOWnGLuB", b""), queue="other")]))


async def recount(jobs: emq.Queue, verb: str) -> None:
    with recording_only(jobs, verb):
        await jobs.lanes.recount()


COROUTINES: list[tuple[str, str, Any, Call]] = [
    ("enqueue", "Queue.enqueue", [1], lambda jobs, _: jobs.enqueue(ID, b"")),
    ("enqueue", "Queue.enqueue_many", [1, 0], lambda jobs, _: jobs.enqueue_many([(ID, b"")] * 2)),
    ("key_enqueue", "Queue.enqueue", [1, b""], lambda jobs, _: jobs.enqueue(ID, b"", key="invoice:42")),
    (
        "key_enqueue",
        "Lanes.enqueue_many",
        [1, b""],
        lambda jobs, _: jobs.lanes.enqueue_many([(GROUP, ID, b"")], keys=["invoice:42"]),
    ),
    ("schedule", "Queue.enqueue_at", 1, lambda jobs, _: jobs.enqueue_at(ID, b"", 5)),
    ("claim", "Queue.claim", [], lambda jobs, _: jobs.claim()),
    ("claim", "Queue.claim_batch", [], lambda jobs, _: jobs.claim_batch(5)),
    ("promote", "Queue.promote", [0, 0, -1, -1], lambda jobs, _: jobs.promote()),
    ("reap", "Queue.reap", [0, 0], lambda jobs, _: jobs.reap()),
    ("complete", "Queue.complete", [1], lambda jobs, _: jobs.complete(ID, 1)),
    ("complete", "Queue.complete_many", [1, 0], lambda jobs, _: jobs.complete_many([(ID, 1)] * 2)),
    ("retry", "Queue.retry", b"dead", lambda jobs, _: jobs.retry(ID, 1)),
    (
        "repeat_register",
        "Repeats.every",
        1,
        lambda jobs, _: Repeats(jobs._conn, "cm", clock=int).every("x", every_ms=5, payload=""),
    ),
    (
        "repeat_register",
        "Repeats.cron",
        1,
        lambda jobs, _: Repeats(jobs._conn, "cm", clock=int).cron("x", "* * * * *", ""),
    ),
    ("repeat_fire", "Repeats.fire", 1, lambda jobs, _: fire(jobs)),
    ("extend_lock", "Queue.extend_lock", 1, lambda jobs, _: jobs.extend_lock(ID, 1, 5)),
    ("extend_locks", "Queue.extend_locks", [], lambda jobs, _: jobs.extend_locks([(ID, 1), (ID, 1)], 5)),
    ("checkpoint", "Queue.checkpoint", [1], lambda jobs, _: jobs.checkpoint(ID, 1, b"", 5)),
    ("delay", "Queue.delay", 1, lambda jobs, _: jobs.delay(ID, 1, delay_ms=5)),
    ("delay", "Queue.defer", 1, lambda jobs, _: jobs.defer(ID, 1, delay_ms=5)),
    ("vacate", "Queue.vacate", 1, lambda jobs, _: jobs.vacate([(ID, 1, GROUP)] * 2)),
    ("release", "Queue.release_many", [1, 0], lambda jobs, _: jobs.release_many([(ID, 1)] * 2)),
    ("start", "Queue.mark_started", [1, 0], lambda jobs, _: jobs.mark_started([(ID, 1)] * 2)),
    ("isolate", "Queue.isolate", 1, lambda jobs, _: jobs.isolate(ID, 1)),
    ("lane_enqueue", "Lanes.enqueue", [1], lambda jobs, _: jobs.lanes.enqueue(GROUP, ID, b"")),
    (
        "lane_enqueue",
        "Lanes.enqueue_many",
        [1, 0],
        lambda jobs, _: jobs.lanes.enqueue_many([(GROUP, ID, b"")] * 2),
    ),
    ("schedule", "Lanes.enqueue_at", 1, lambda jobs, _: jobs.lanes.enqueue_at(GROUP, ID, b"", 5)),
    ("claim", "Lanes.claim", [], lambda jobs, _: jobs.lanes.claim()),
    ("claim", "Lanes.claim_batch", [], lambda jobs, _: jobs.lanes.claim_batch(5)),
    ("claim", "Lanes.claim_turn", [], lambda jobs, _: jobs.lanes.claim_turn()),
    ("claim", "Lanes.claim_any", [], lambda jobs, _: jobs.lanes.claim_any(5)),
    ("flow_enqueue", "Flows.enqueue_many", 1, lambda jobs, _: jobs.flows.enqueue_many([FLOW])),
    ("flow_deliver", "Flows.deliver", [1], lambda jobs, _: deliver(jobs, Keyspace("cm").outbox)),
    ("flow_cancel", "Flows.deliver", [1], lambda jobs, _: deliver(jobs, Keyspace("cm").cancels)),
    ("flow_link", "Flows.enqueue", 1, lambda jobs, _: link(jobs)),
    ("lane_pause", "Lanes.pause", 1, lambda jobs, _: jobs.lanes.pause(GROUP)),
    ("lane_resume", "Lanes.resume", 1, lambda jobs, _: jobs.lanes.resume(GROUP)),
    ("lane_limit", "Lanes.limit", 1, lambda jobs, _: jobs.lanes.limit(GROUP, 5)),
    ("lane_unlimit", "Lanes.unlimit", 1, lambda jobs, _: jobs.lanes.unlimit(GROUP)),
    ("rate", "Lanes.rate", 1, lambda jobs, _: jobs.lanes.rate(GROUP, 5)),
    ("rate", "Admin.rate", 1, lambda _, admin: admin.rate(5)),
    ("claim", "Lanes.claim_any_and_look", [], lambda jobs, _: jobs.lanes.claim_any_and_look(5)),
    ("lane_weight", "Lanes.weight", 1, lambda jobs, _: jobs.lanes.weight(GROUP, 5)),
    ("recount", "Lanes.recount", [0, 0], lambda jobs, _: recount(jobs, "recount")),
    ("lane_scan", "Lanes.recount", [0, 0], lambda jobs, _: recount(jobs, "lane_scan")),
    ("flow_sweep", "Lanes.recount", [0, 0], lambda jobs, _: recount(jobs, "flow_sweep")),
    ("lane_sweep", "LaneSweep.page", [b"", 0], lambda jobs, _: LaneSweep(jobs._conn, "cm").page(b"")),
    (
        "heartbeat",
        "journal.write_heartbeat",
        [1, 1],
        lambda jobs, _: journal.write_heartbeat(jobs, "w", None, 0, [("SCARD", "declarations", "", 0)] * 2),
    ),
    ("backlog", "facts.read_backlog", [0, 0, 0, 0, 0, []], lambda jobs, _: facts.read_backlog(jobs)),
    ("repeat_fire", "Repeats.run", 1, lambda jobs, _: jobs.repeats.run("report")),
    ("tick", "tick.read_needs", [], lambda jobs, _: tick.read_needs(jobs, waits=True, copies=True)),
    ("take_deaths", "deaths.take_deaths", [], lambda jobs, _: deaths.take_deaths(jobs)),
    (
        "enqueue_hook",
        "deaths.send_batch",
        1,
        lambda jobs, _: deaths.send_batch(jobs.conn, [deaths.Hook(jobs.name, ID, b"", "")]),
    ),
    ("lane_reassign", "Lanes.reassign", 1, lambda jobs, _: jobs.lanes.reassign(ID, GROUP)),
    ("drain", "Lanes.drain", [0, 0, 0], lambda jobs, _: jobs.lanes.drain(GROUP)),
    ("lane_reap", "Lanes.reap_group", [0, 0], lambda jobs, _: jobs.lanes.reap_group(GROUP)),
    ("pause", "Admin.pause", 1, lambda _, admin: admin.pause()),
    ("counts", "Admin.counts", [0] * 8, lambda _, admin: admin.counts()),
    ("counts", "Queue.counts", [0] * 8, lambda jobs, _: jobs.counts()),
    ("drain", "Admin.drain", [0, 0, 0], lambda _, admin: admin.drain()),
    ("obliterate", "Admin.obliterate", [b"0", 1, 0], lambda _, admin: admin.obliterate()),
    ("repair", "Admin.repair", [b"0", []], lambda _, admin: admin.repair()),
    ("outcome", "Queue.result", [ID.encode(), b"completed", None, b""], lambda jobs, _: jobs.result(ID)),
    (
        "has_call",
        "job_lookup.find_queue",
        1,
        lambda jobs, _: job_lookup.find_queue(jobs.conn, ["cm"], ID, "a"),
    ),
    ("state", "Admin.state", b"lane", lambda _, admin: admin.state(ID)),
    (
        "preview",
        "Previews.values",
        [[], []],
        lambda jobs, _: Previews(jobs).values(Keyspace("cm").job(ID), "hash", ["payload", "group"]),
    ),
    ("labels", "Search.labels", [[b""] * 5] * 2, lambda jobs, _: Search(jobs).labels([ID] * 2)),
    ("remove_waiting", "task_jobs.remove", [1, 0], lambda jobs, _: task_jobs.remove(jobs, [ID] * 2)),
    ("retry_now", "task_jobs.retry_now", [1, 0], lambda jobs, _: task_jobs.retry_now(jobs, [ID] * 2)),
    (
        "history_trim",
        "CompletedJobs.trim",
        0,
        lambda jobs, _: CompletedJobs(jobs._conn, Keyspace("cm")).trim(),
    ),
    (
        "history_forget",
        "CompletedJobs.delete",
        2,
        lambda jobs, _: CompletedJobs(jobs._conn, Keyspace("cm")).delete("send", [b"a", b"b"]),
    ),
    ("update_data", "Admin.update_data", 1, lambda _, admin: admin.update_data(ID, b"")),
    ("update_progress", "Admin.update_progress", 1, lambda _, admin: admin.update_progress(ID, "")),
    ("add_log", "Admin.add_log", [1], lambda _, admin: admin.add_log(ID, "")),
    ("remove", "Admin.remove", 1, lambda _, admin: admin.remove(ID)),
    ("remove", "Queue.cancel", 1, lambda jobs, _: jobs.cancel(ID)),
    ("dead_requeue", "DeadLetters.requeue", 1, lambda jobs, _: jobs.dead_letters.requeue(ID)),
    ("dead_requeue", "DeadLetters.requeue_many", 1, lambda jobs, _: jobs.dead_letters.requeue_many([ID])),
    ("dead_remove", "DeadLetters.remove", 1, lambda jobs, _: jobs.dead_letters.remove(ID)),
    ("dead_purge", "DeadLetters.purge", [0, 0, b""], lambda jobs, _: jobs.dead_letters.purge(before=NEVER)),
    (
        "receipts",
        "Receipts.check",
        [b"uu"],
        lambda jobs, _: Receipts(jobs._conn).check([Row(1, ID, "cm", 0, 0, "")] * 2),
    ),
    ("permissions", "permissions.refused_commands", [], lambda jobs, _: permissions.refused_commands(jobs)),
    ("resume", "Admin.resume", 1, lambda _, admin: admin.resume()),
    ("lease_node", "NodeKeeper.keep", 1, lambda jobs, _: NodeKeeper(jobs._conn.run).keep()),
]
