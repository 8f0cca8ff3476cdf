"""Each Lua file's header matches its body and the method that calls it."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import pytest

import emq
from emq.connection.nodes import FIRST_REQUEST_CANDIDATES, NodeKeeper
from emq.keys import NODE_KEYS, Keyspace
from emq.monitoring import facts, journal
from emq.monitoring.previews import Previews
from emq.outbox.receipts import Receipts
from emq.queue import deaths, job_lookup, task_jobs, tick
from emq.queue.admin import Admin
from emq.queue.completed import CompletedJobs
from emq.queue.dead_letters import DeadLetters
from emq.queue.flows import Flows
from emq.queue.lane_sweep import LaneSweep
from emq.queue.repeats import Repeats
from emq.queue.search import Search
from emq.scripts import folder, script
from emq.worker.upkeep import permissions
from tests.emq.core.script_calls import COROUTINES, GROUP, ID, VERBS, Call, Recorder, header, script_file_text

pytestmark = pytest.mark.slow

WRITES = (
    r"'(?:HSET|HDEL|HINCRBY|ZADD|ZREM|DEL|LPUSH|RPUSH|LREM|LTRIM|SET|SADD|SREM|UNLINK|LPOP|ZPOPMIN|PERSIST)'"
)


def body(text: str) -> str:
    """The code, without the header and the comments."""
    return re.sub(r"--.*", "", text.split("]]", 1)[1])


def built_keys(code: str) -> set[str]:
    """Return the keys built from the base: ``base .. 'g:' .. group .. ':pending'`` gives ``g:<group>:pending``."""
    chains = re.findall(r"base((?: \.\. (?:'[^']*'|\w+))+)", code)
    names = set()
    for chain in chains:
        parts = re.findall(r"'([^']*)'|(\w+)", chain)
        names.add("".join(text or f"<{name}>" for text, name in parts))
    return names


def expand_metrics(names: set[str], code: str) -> set[str]:
    metrics = {f"metrics:{name}" for name in re.findall(r"count\(base, '(\w+)'", code)}
    return (names - {"metrics:<metric>"}) | metrics


@pytest.mark.parametrize("verb", VERBS)
def test_header_lists_keys_and_argv_in_order_and_the_body_binds_them_once(verb: str) -> None:
    head, code = header(verb), body(script_file_text(verb))

    assert head.title.startswith(f"{verb}: ")
    for word, slots in (("KEYS", head.keys), ("ARGV", head.args)):
        assert list(slots) == list(range(1, len(slots) + 1))
        if not slots:
            assert f"{word}[" not in code or (word == "ARGV" and head.width)
            continue
        names = ", ".join(slots.values())
        taken = ", ".join(f"{word}[{number}]" for number in slots)
        assert f"local {names} = {taken}\n" in code
        below = code.replace(f"local {names} = {taken}\n", "")
        assert not re.findall(rf"{word}\[\d", below), f"{verb} reads {word} by number below its first lines"
    assert bool(head.width) == ("#ARGV" in code)


@pytest.mark.parametrize("verb", VERBS)
def test_script_header_lists_every_key_that_the_body_builds(verb: str) -> None:
    head, code = header(verb), body(script(verb).text)

    built = expand_metrics(built_keys(code), body(script_file_text(verb))) - set(head.keys.values())

    assert built == head.built


@pytest.mark.parametrize("verb", VERBS)
def test_script_header_lists_every_reply_that_the_body_returns(verb: str) -> None:
    head, code = header(verb), body(script_file_text(verb))
    if "\nreturn state_of(" in code:  # that function's values are the script's replies
        code += script_file_text("shared/state_of")

    errors = set(re.findall(r"error_reply\(['\"](\w+) ", code))
    values = {value.strip("'") for value in re.findall(r"return (-?\d+|'\w+')$", code, re.MULTILINE)}
    shaped = {reply for reply in head.replies if reply.startswith("{") or reply == "n"}

    assert errors | values == head.replies - shaped
    assert bool(shaped) == bool(
        re.search(r"return (\{|claims|failed|verdicts|settlements|heard|excerpts|records|at )", code)
    )


@pytest.mark.parametrize("verb", VERBS)
def test_scripts_return_all_errors_before_their_first_write(verb: str) -> None:
    code = body(script_file_text(verb).replace("-- include: ignore_full", "'PERSIST'"))
    helpers = (
        r"\b(?:admit|finish|write_all|claim_pending|claim_lanes|claim_round|put_in_flight|write_leases|take_out|note_end|free_key|replace|count|count_dropped|wake"
        r"|ring_\w+|\w+_lane|make_claimable|create_job|return_job)\("
    )
    first_write = min(
        (found.start() for found in re.finditer(f"{WRITES}|{helpers}", code)), default=len(code)
    )

    assert code.rfind("error_reply") < first_write


@pytest.mark.parametrize("verb", VERBS)
def test_script_reads_the_clock_once_and_uses_only_portable_features(verb: str) -> None:
    text, code = script(verb).text, body(script(verb).text)

    assert not text.startswith("#!")
    assert "BLMOVE" not in code
    assert code.count("'TIME'") <= 1
    assert "-- include:" not in text
    assert not re.search(r"tonumber\((?:ARGV|lease|size|limit|delay|max|ms)\b", body(script_file_text(verb)))


def test_every_shared_block_is_used() -> None:
    files = folder().rglob("*.lua")
    included = {name for path in files for name in re.findall(r"-- include: (\w+)", path.read_text())}

    assert included == {path.stem for path in (folder() / "shared").glob("*.lua")}


OWNERS = {
    owner.__name__: owner
    for owner in (emq.Queue, emq.Lanes, Admin, DeadLetters, Flows, LaneSweep, NodeKeeper, Previews, Repeats)
} | {
    "deaths": deaths,
    "facts": facts,
    "job_lookup": job_lookup,
    "journal": journal,
    "permissions": permissions,
    "tick": tick,
    "CompletedJobs": CompletedJobs,
    "Receipts": Receipts,
    "Search": Search,
}
OWNERS["task_jobs"] = task_jobs


@pytest.mark.parametrize(
    ("verb", "name", "reply", "call"), COROUTINES, ids=[f"{row[1]} {row[0]}" for row in COROUTINES]
)
async def test_method_sends_the_keys_and_arguments_in_the_script_header(
    verb: str, name: str, reply: Any, call: Call
) -> None:
    recorder: Any = Recorder(reply)
    keys = Keyspace("cm")
    owner, method = name.split(".")
    group = GROUP if owner == "Lanes" else ""

    jobs = emq.Queue(recorder, "cm")
    await call(jobs, jobs.admin)

    ((ran, sent_keys, sent_args),) = recorder.sent
    head = header(verb)
    named = {name: getattr(keys, name, None) for name in head.keys.values()} | {
        "row": keys.job(ID),
        "workers": keys.journal + "workers",
        "lane": keys.lane(GROUP),
        "receipts": "emq:receipts:{cm}",
        "followers": "emq:receipts:{cm}:followers",
        "logs": keys.logs(ID),
        "source": keys.lane(GROUP) if owner == "Lanes" else keys.pending,
    }
    if owner == "CompletedJobs":
        named["source"] = keys.history("send")
    if owner == "NodeKeeper":
        named["nodes"], named["base"] = NODE_KEYS
    items = 1 if method in ("enqueue", "complete", "deliver", "checkpoint") else 2
    items = 1 + FIRST_REQUEST_CANDIDATES if method == "keep" else items
    items = 0 if verb == "recount" else items
    items = deaths.BATCH_SIZE if owner == "deaths" else items
    assert ran == verb
    assert list(sent_keys) == [named[slot] for slot in head.keys.values()]
    assert len(sent_args) == len(head.args) + items * head.width
    for number, slot in head.args.items():
        if slot in ("id", "base", "group"):
            assert sent_args[number - 1] == {"id": ID, "base": keys.base, "group": group}[slot]

    # The method's docstring names the script.
    assert f"Source: lua/{verb}.lua" in (getattr(OWNERS[owner], method).__doc__ or "")


def test_every_script_has_a_calling_method() -> None:
    assert sorted({row[0] for row in COROUTINES}) == VERBS


def test_every_script_named_in_a_docstring_exists() -> None:
    for path in Path(emq.__file__).parent.rglob("*.py"):
        assert set(re.findall(r"Source: lua/(\w+)\.lua", path.read_text())) <= set(VERBS), path
