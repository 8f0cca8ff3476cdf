"""Writes of the native commands reach replicas without the module, and the append-only file."""

from __future__ import annotations

import random
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from emq.keys import Keyspace
from tests.emq.native import fuzz
from tests.emq.native.calls import ONE, TWO, extend_many, extend_one, make_job
from tests.emq.native.conftest import server_with
from tests.emq.native.raw import Raw
from tests.emq.native.states import normalize_reply
from tests.support.ports import free_ports
from tests.support.servers import Kind, ServerProcess
from tests.support.topologies import kill_servers
from tests.support.waiting import eventually


def dump_server(raw: Raw) -> dict[bytes, Any]:
    """Return all keys of a server with their values."""
    read_commands = {b"zset": ("ZRANGE", 0, -1, "WITHSCORES"), b"hash": ("HGETALL",), b"string": ("GET",)}
    found = {}
    for key in raw.ask("KEYS", "*"):
        verb, *rest = read_commands[bytes(raw.ask("TYPE", key))]
        content = raw.ask(verb, key, *rest)
        found[key] = (
            dict(zip(content[::2], content[1::2], strict=True)) if isinstance(content, list) else content
        )
    return found


@pytest.fixture
def pair(kind: Kind, module: Path, short_folder: Path) -> Iterator[tuple[Raw, Raw]]:
    """A primary with the module and a replica without it, both reached directly."""
    (port,) = free_ports(1)
    options = ("--bind", "127.0.0.1", "--protected-mode", "no", "--repl-diskless-sync-delay", "0")
    primary = server_with(kind, short_folder / "p", module, "--port", str(port), *options).start()
    replica = ServerProcess(kind, short_folder / "r", "--replicaof", f"127.0.0.1 {port}", *options).start()
    with Raw(primary.socket_path) as first, Raw(replica.socket_path) as second:
        eventually(lambda: b"master_link_status:up" in second.ask("INFO", "replication"))
        yield first, second
    kill_servers(replica, primary)


def wait_for_replica(primary: Raw, replica: Raw) -> None:
    primary.ask("SET", "mark", random.randbytes(8).hex())
    eventually(lambda: replica.ask("GET", "mark") == primary.ask("GET", "mark"))


def test_replica_without_the_module_matches_the_primary(pair: tuple[Raw, Raw]) -> None:
    primary, replica = pair
    k = Keyspace("q")
    make_job(primary, k, ONE)
    make_job(primary, k, TWO)
    assert normalize_reply(replica.ask(*extend_many(k))) == "!ERR"

    assert primary.ask(*extend_many(k, ONE, "1", TWO, "1", TWO, "2")) == [TWO.encode()]
    assert primary.ask(*extend_one(k, ONE, "1", "9000")) == 1
    assert primary.flush([("MULTI",), extend_many(k, TWO, "1"), ("EXEC",)])[-1] == [[]]

    wait_for_replica(primary, replica)
    assert dump_server(replica) == dump_server(primary)
    assert replica.ask("HGET", k.job(ONE), "lease_epoch") == primary.run_id()


def test_replica_matches_the_primary_after_thousands_of_random_calls(pair: tuple[Raw, Raw]) -> None:
    primary, replica = pair
    for burst in fuzz.commands(3, 5_000):
        primary.flush([words for words in burst if words[0] != "PEXPIRE"])

    wait_for_replica(primary, replica)

    assert len(dump_server(primary)) > 10
    assert dump_server(replica) == dump_server(primary)


def test_unchanged_lease_epoch_is_not_replicated_again(pair: tuple[Raw, Raw]) -> None:
    primary, _ = pair
    k = Keyspace("q")
    ids = [f"JOB{at:011}" for at in range(100)]
    for id in ids:
        make_job(primary, k, id)
    pairs = [word for id in ids for word in (id, "1")]
    first = _replicated_bytes(primary, extend_many(k, *pairs))

    second = _replicated_bytes(primary, extend_many(k, *pairs, lease="6000"))

    # The second call replicates only the new deadlines.
    assert second < 100 * 50 < first


def _replicated_bytes(primary: Raw, words: Any) -> int:
    """Run a command and return the number of bytes that it added to the replication stream."""

    def offset() -> int:
        (line,) = (
            line for line in primary.ask("INFO", "replication").splitlines() if b"master_repl_offset" in line
        )
        return int(line.split(b":")[1])

    before = offset()
    assert primary.ask(*words) == []
    return offset() - before


def test_aof_reload_gives_the_same_data_with_and_without_the_module(
    kind: Kind, module: Path, short_folder: Path
) -> None:
    server = server_with(kind, short_folder / "p", module).start()
    k = Keyspace("q")
    with Raw(server.socket_path) as raw:
        make_job(raw, k, ONE)
        raw.ask(*extend_many(k, ONE, "1"))
        for burst in fuzz.commands(5, 2_000):
            raw.flush([words for words in burst if words[0] != "PEXPIRE"])
        before = dump_server(raw)

    server.restart()
    with Raw(server.socket_path) as raw:
        assert dump_server(raw) == before
    server.options = ()
    server.restart()

    with Raw(server.socket_path) as raw:
        assert normalize_reply(raw.ask(*extend_many(k))) == "!ERR"
        assert dump_server(raw) == before
    server.stop()


def test_restarted_server_writes_its_new_run_id(own: ServerProcess) -> None:
    k = Keyspace("q")
    with Raw(own.socket_path) as raw:
        make_job(raw, k, ONE)
        assert raw.ask(*extend_one(k, ONE)) == 1
        old = raw.ask("HGET", k.job(ONE), "lease_epoch")

    own.restart()

    with Raw(own.socket_path) as raw:
        assert raw.ask(*extend_one(k, ONE)) == 1
        assert raw.ask("HGET", k.job(ONE), "lease_epoch") == raw.run_id() != old
