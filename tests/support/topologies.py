"""Multi-server test setups: a cluster, a primary with a replica and a sentinel, and TLS certificates."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import re
import shutil
import socket
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

from emq.keys import Keyspace
from emq.keys import slot as slot_of
from tests.support.ports import free_ports
from tests.support.servers import Kind, ServerProcess, binary_of, require_server, start_guarded
from tests.support.waiting import eventually, until


class ClusterNode(ServerProcess):
    """A cluster node. The test controls it over a Unix socket; clients and peers use TCP."""

    def __init__(self, kind: Kind, folder: Path, port: int, bus_port: int, *options: str) -> None:
        super().__init__(
            kind, folder,
            "--port", str(port), "--bind", "127.0.0.1", "--cluster-enabled", "yes", "--cluster-port", str(bus_port),
            "--cluster-config-file", "nodes.conf", "--cluster-node-timeout", "15000", "--protected-mode", "no",
            "--repl-diskless-sync-delay", "0", *options,
        )  # fmt: skip
        self.port, self.bus_port = port, bus_port

    @property
    def id(self) -> str:
        return self.text("CLUSTER", "MYID")

    def text(self, *words: str | int) -> str:
        """Run a command and return its reply as text, without the header of a bulk string."""
        reply = self.command(*words).decode()
        return reply.split("\r\n", 1)[1].strip() if reply.startswith("$") else reply.strip()


class TestCluster:
    """Three primaries and a spare node, formed and ready."""

    __test__ = False

    def __init__(self, kind: Kind, folder: Path, *options: str) -> None:
        ports = free_ports(8)
        self.nodes = [
            ClusterNode(kind, folder / str(at), ports[2 * at], ports[2 * at + 1], *options) for at in range(4)
        ]
        self.primaries, self.spare = self.nodes[:3], self.nodes[3]

    @property
    def url(self) -> str:
        return "redis+cluster://" + ",".join(f"127.0.0.1:{node.port}" for node in self.primaries)

    def error_count(self, code: str) -> int:
        """Return how many error replies with this code the primaries have sent in total."""
        stats = "\n".join(node.text("INFO", "errorstats") for node in self.primaries)
        return sum(map(int, re.findall(rf"errorstat_{code}:count=(\d+)", stats)))

    def start(self) -> None:
        for node in self.nodes:
            node.start()
        bounds = [0, 5461, 10923, 16384]
        for at, node in enumerate(self.primaries):
            node.command("CLUSTER", "ADDSLOTSRANGE", bounds[at], bounds[at + 1] - 1)
        # Nodes that meet with the same epoch take seconds to resolve the conflict. A replica promoted meanwhile can get
        # the same epoch as its old primary, and then both keep the slots.
        for epoch, node in enumerate(self.nodes, 1):
            node.command("CLUSTER", "SET-CONFIG-EPOCH", epoch)
        for node in self.nodes[1:]:
            node.command("CLUSTER", "MEET", "127.0.0.1", self.nodes[0].port, self.nodes[0].bus_port)
        eventually(lambda: all(self._settled(node) for node in self.nodes))

    def stop(self) -> None:
        kill_servers(*self.nodes)

    def owner(self, slot: int) -> ClusterNode:
        return self.primaries[min(slot // 5461, 2) if slot < 10923 else 2]

    def follow(self, replica: ClusterNode, primary: ClusterNode) -> None:
        """Make ``replica`` a replica of ``primary``, caught up."""
        replica.command("CLUSTER", "REPLICATE", primary.id)
        eventually(lambda: "master_link_status:up" in replica.text("INFO", "replication"))

    def catch_up(self, replica: ClusterNode, primary: ClusterNode) -> None:
        """Wait until ``replica`` has received all of ``primary``'s writes so far."""
        wanted = _replication_info(primary, "master_repl_offset")
        eventually(lambda: _replication_info(replica, "slave_repl_offset") >= wanted)

    def promote(self, replica: ClusterNode) -> None:
        """Force ``replica`` to take over, and wait until the other primaries know."""
        replica.command("CLUSTER", "FAILOVER", "TAKEOVER")
        eventually(lambda: "role:master" in replica.text("INFO", "replication"))
        others = (self.primaries[0], self.primaries[2])
        eventually(lambda: all(f":{replica.port}@" in _primaries_of(node) for node in others))

    def _settled(self, node: ClusterNode) -> bool:
        info = node.text("CLUSTER", "INFO")
        # With `cluster-require-full-coverage no`, the state is ok even before the node has learned who owns every slot.
        facts = ("state:ok", "slots_ok:16384", "known_nodes:4", "current_epoch:4")
        return all(f"cluster_{fact}" in info for fact in facts)


def _replication_info(node: ClusterNode, name: str) -> int:
    found = re.search(rf"^{name}:(\d+)", node.text("INFO", "replication"), re.MULTILINE)
    return int(found[1]) if found else 0


@contextlib.contextmanager
def clustered(kind: Kind, *options: str) -> Iterator[TestCluster]:
    """Run a cluster in a temporary folder."""
    require_server(kind)
    folder = Path(tempfile.mkdtemp(prefix="emq-"))
    cluster = TestCluster(kind, folder, *options)
    try:
        cluster.start()
        yield cluster
    finally:
        cluster.stop()
        shutil.rmtree(folder, ignore_errors=True)


def _primaries_of(node: ClusterNode) -> str:
    return "\n".join(line for line in node.text("CLUSTER", "NODES").splitlines() if "master" in line)


def kill_servers(*servers: ServerProcess) -> None:
    """Kill the servers. A replica that is rewriting its append-only file refuses a graceful shutdown."""
    for server in servers:
        if server.process is not None:
            server.kill()


class SentinelGroup:
    """A master, a replica and one sentinel that watches them under the name ``main``."""

    def __init__(self, folder: Path, *more: str) -> None:
        self.folder = folder
        master, replica, self.sentinel_port = free_ports(3)
        options = ("--bind", "127.0.0.1", "--protected-mode", "no", "--repl-diskless-sync-delay", "0",
            "--shutdown-timeout", "0", *more)  # fmt: skip
        self.master = ServerProcess(Kind.REDIS7, folder / "m", "--port", str(master), *options)
        self.replica = ServerProcess(
            Kind.REDIS7, folder / "r", "--port", str(replica), "--replicaof", f"127.0.0.1 {master}", *options
        )
        self._options = options
        self.ports = {self.master: master, self.replica: replica}
        self._sentinel: subprocess.Popen[bytes] | None = None

    @property
    def url(self) -> str:
        return f"redis+sentinel://127.0.0.1:{self.sentinel_port}/main"

    def start(self) -> None:
        self.master.start()
        self.replica.start()
        eventually(lambda: b"master_link_status:up" in self.replica.command("INFO", "replication"))
        settings = self.folder / "sentinel.conf"
        settings.write_text(
            f"port {self.sentinel_port}\nbind 127.0.0.1\nprotected-mode no\ndir {self.folder}\n"
            f"sentinel monitor main 127.0.0.1 {self.ports[self.master]} 1\n"
            "sentinel down-after-milliseconds main 500\nsentinel failover-timeout main 3000\n"
        )
        binary = binary_of(Kind.REDIS7)
        assert binary is not None
        self._sentinel = start_guarded([binary, str(settings), "--sentinel"], self.folder)
        eventually(lambda: self._sentinel_command("SENTINEL", "REPLICAS", "main").count(b"127.0.0.1") > 0)

    def fail_over(self) -> None:
        """Promote the replica and wait until the sentinel reports it as the master."""
        eventually(lambda: self._sentinel_command("SENTINEL", "FAILOVER", "main").startswith(b"+OK"))
        named = str(self.ports[self.replica]).encode()
        eventually(lambda: named in self._sentinel_command("SENTINEL", "MASTER", "main"))
        if self.master.process is None:
            return
        # The sentinel would do this too, but ten seconds later.
        self.master.command("REPLICAOF", "127.0.0.1", self.ports[self.replica])
        eventually(self._demoted)

    def swap_roles(self) -> None:
        """After `fail_over`, exchange ``master`` and ``replica``, and start the new replica if it was killed."""
        self.master, self.replica = self.replica, self.master
        self.master.options = ("--port", str(self.ports[self.master]), *self._options)
        following = ("--replicaof", f"127.0.0.1 {self.ports[self.master]}")
        self.replica.options = ("--port", str(self.ports[self.replica]), *following, *self._options)
        if self.replica.process is None:
            self.replica.start()

    def disable_automatic_failover(self) -> None:
        """Make the sentinel wait for `fail_over`, even if the master is down."""
        reply = self._sentinel_command("SENTINEL", "SET", "main", "down-after-milliseconds", "3600000")
        assert reply.startswith(b"+OK"), reply

    def stop(self) -> None:
        if self._sentinel is not None:
            self._sentinel.terminate()
            self._sentinel.wait(60)
        kill_servers(self.master, self.replica)

    def _demoted(self) -> bool:
        try:
            return b"role:slave" in self.master.command("INFO", "replication")
        except OSError:  # a server that becomes a replica disconnects its clients
            return False

    def _sentinel_command(self, *words: str) -> bytes:
        try:
            with socket.create_connection(("127.0.0.1", self.sentinel_port), timeout=5) as wire:
                parts = [f"*{len(words)}\r\n", *(f"${len(word)}\r\n{word}\r\n" for word in words)]
                wire.sendall("".join(parts).encode())
                return wire.recv(65536)
        except OSError:
            return b""


def make_certificate(folder: Path, host: str = "IP:127.0.0.1") -> tuple[Path, Path]:
    """Create a self-signed certificate for ``host`` and return the paths (certificate, key)."""
    certificate, key = folder / "cert.pem", folder / "key.pem"
    subprocess.run(
        [
            "openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "1", "-subj", "/CN=emq test",
            "-addext", f"subjectAltName={host}",
            # Clients that use rustls refuse a server whose own certificate is that of an authority.
            "-addext", "basicConstraints=critical,CA:FALSE",
            "-keyout", str(key), "-out", str(certificate),
        ],
        check=True, capture_output=True,
    )  # fmt: skip
    return certificate, key


@contextlib.contextmanager
def tls_server(*options: str) -> Iterator[tuple[ServerProcess, str, str]]:
    """Run a Redis 7 without persistence. Yield it with its URL for plain TCP, and its URL for TLS."""
    port, tls_port = free_ports(2)
    with tempfile.TemporaryDirectory(prefix="emq-") as folder:
        certificate, key = make_certificate(Path(folder))
        server = ServerProcess(
            Kind.REDIS7, Path(folder, "s"), "--port", str(port), "--bind", "127.0.0.1", "--appendonly", "no",
            "--tls-port", str(tls_port), "--tls-auth-clients", "no",
            "--tls-cert-file", str(certificate), "--tls-key-file", str(key), *options,
        ).start()  # fmt: skip
        trust = f"ssl_cert_reqs=required&ssl_ca_certs={certificate}"
        try:
            yield server, f"redis://127.0.0.1:{port}/0", f"rediss://127.0.0.1:{tls_port}/0?{trust}"
        finally:
            server.stop()


async def until_retried(cluster: TestCluster, call: asyncio.Task[object], code: str, before: int) -> None:
    """Wait until the cluster has sent the error ``code`` twice since its count was ``before``, or the call ends."""
    await until(lambda: call.done() or cluster.error_count(code) >= before + 2)


def queues_by_node(cluster: TestCluster, prefix: str) -> list[str]:
    """Return a queue name with the given prefix for each primary, in order."""
    found: dict[ClusterNode, str] = {}
    for number in itertools.count():
        name = f"{prefix}.{number}"
        found.setdefault(cluster.owner(slot_of(Keyspace(name).pending)), name)
        if len(found) == 3:
            return [found[node] for node in cluster.primaries]
    raise AssertionError
