"""The benchmark of other queues: its pins, the driver protocol, the baselines and the tables."""

from __future__ import annotations

import re
import runpy
import sys
import tomllib
from pathlib import Path

import pytest

import emq
from bench import floor
from bench.peers import installing, page
from bench.peers.driver import Driver, DriverError, UnsupportedOperation
from bench.peers.installing import DRIVERS, Program
from bench.peers.measuring import RAW, TASKS, Contender, Lineup
from bench.peers.roster import EMQ, PEERS
from emq.keys import Keyspace
from tests.support.servers import Kind

PINS = tomllib.loads(Path(installing.__file__).with_name("pins.toml").read_text())
EXACT = re.compile(r"[A-Za-z0-9._-]+==[^=@/:]+|[a-z0-9-]+@[0-9.]+")

STUB = """
import time

from protocol import handled, serve

async def enqueue(jobs):
    return jobs / 1_000

def drain(jobs):
    handled.expect(jobs)
    for _ in range(jobs):
        handled.one("payload")
        time.sleep(0.001)
    print("a library that chats")
    return handled.wait()

def extend(jobs):
    raise ValueError("no leases today")

serve(enqueue, drain, extend)
"""


@pytest.mark.parametrize("peer", PEERS, ids=lambda peer: peer.pins)
def test_every_peer_has_a_driver_and_pinned_requirements(peer):
    assert (DRIVERS / peer.driver).is_file()
    assert installing.version(peer.pins)[0].isdigit()


@pytest.mark.parametrize("driver", sorted(DRIVERS.glob("drive_*.py")), ids=lambda path: path.stem)
def test_python_drivers_use_only_names_that_the_protocol_defines(driver):
    protocol, source = runpy.run_path(str(DRIVERS / "protocol.py")), driver.read_text()
    (imported,) = re.findall(r"^from protocol import (.+)$", source, re.MULTILINE)

    assert set(imported.split(", ")) <= protocol.keys()
    assert set(re.findall(r"\bhandled\.(\w+)", source)) <= set(dir(protocol["handled"]))


def test_every_package_is_pinned_to_a_version_not_a_url():
    pinned = [package for pins in PINS.values() for package in (*pins.get("pypi", ()), *pins.get("npm", ()))]
    assert [package for package in pinned if not EXACT.fullmatch(package)] == []


async def test_driver_reports_timings_unsupported_operations_and_errors(tmp_path):
    (tmp_path / "drive.py").write_text(STUB)
    program = Program((sys.executable, str(tmp_path / "drive.py")), {"PYTHONPATH": str(DRIVERS)})

    async with Driver(program, "redis://127.0.0.1:1/0", tmp_path / "log") as driver:
        assert await driver.seconds("enqueue", 500) == 0.5
        assert await driver.seconds("drain", 50) >= 0.049  # the pauses between the first job and the last
        with pytest.raises(UnsupportedOperation):
            await driver.seconds("flows", 1)
        with pytest.raises(DriverError, match="no leases today"):
            await driver.seconds("extend", 1)
    assert "a library that chats" in (tmp_path / "log").read_text()


async def test_a_driver_that_exits_reports_its_last_line_of_output(tmp_path):
    program = Program((sys.executable, "-c", "raise SystemExit('no such library')"), {})

    async with Driver(program, "redis://127.0.0.1:1/0", tmp_path / "log") as driver:
        with pytest.raises(DriverError, match="no such library"):
            await driver.seconds("enqueue", 1)


def test_the_baselines_enqueue_and_complete_every_job(valkey_url, queue):
    keys = Keyspace(queue)
    with floor.BareConnection(valkey_url) as server:
        floor.drain_rate(valkey_url, queue, 650, b"x")
        assert server.command("HGET", f"{keys.base}metrics:completed", "count") == b"650"

        floor.enqueue_rate(valkey_url, queue, 650, b"x")
        assert (server.command("ZCARD", keys.pending), server.command("ZCARD", keys.active)) == (650, 0)


@pytest.mark.parametrize("server_kind", [Kind.VALKEY])
async def test_a_comparison_measures_the_baseline_and_every_variant_of_emq(own_server, tmp_path):
    program = Program((sys.executable, str(DRIVERS / EMQ.driver)), {"PYTHONPATH": str(installing.ROOT)})
    async with (
        emq.connect(own_server.url) as conn,
        Driver(program, own_server.url, tmp_path / "log") as driver,
    ):
        contenders = await Lineup(conn, {EMQ.name: driver}).compare("drain", jobs=50, rounds=1)

    assert [(one.name, one.error, len(one.times_s)) for one in contenders] == [
        (name, None, 1) for name in ("Baseline", RAW, TASKS, "emq, batch handler")
    ]


@pytest.mark.parametrize("server_kind", [Kind.VALKEY])
async def test_only_the_typed_rows_enqueue_through_the_app(own_server, tmp_path):
    code = "import emq, runpy; del emq.App.enqueue_many; runpy.run_module('drive_emq', run_name='__main__')"
    program = Program((sys.executable, "-c", code), {"PYTHONPATH": f"{DRIVERS}:{installing.ROOT}"})

    async with Driver(program, own_server.url, tmp_path / "log") as driver:
        assert await driver.seconds("enqueue", 5) > 0
        for operation in ("enqueue_tasks", "drain_tasks"):
            with pytest.raises(DriverError, match="enqueue_many"):
                await driver.seconds(operation, 5)


@pytest.mark.parametrize("server_kind", [Kind.VALKEY])
async def test_driver_ignores_broker_variables_and_must_use_the_benchmark_server(
    own_server, tmp_path, monkeypatch
):
    # This driver writes nothing, and reports whether it inherited a broker address.
    monkeypatch.setenv("CELERY_BROKER_URL", own_server.url)
    code = "import os, protocol\ndef flows(jobs): return os.environ.get('CELERY_BROKER_URL', 1)\nprotocol.serve(flows)"
    program = Program((sys.executable, "-c", code), {"PYTHONPATH": str(DRIVERS)})

    async with (
        emq.connect(own_server.url) as conn,
        Driver(program, own_server.url, tmp_path / "log") as driver,
    ):
        assert await driver.seconds("flows", 50) == 1
        [idle] = await Lineup(conn, {"idle": driver}).compare("flows", jobs=50, rounds=1)
    assert isinstance(idle.error, DriverError)


def test_a_table_is_sorted_by_median_rate_and_reports_failures():
    async def unused(jobs):
        raise NotImplementedError

    contenders = [
        Contender("slow", unused, 1_000, [4.0, 1.0, 2.0], [0, 0, 0]),
        Contender(RAW, unused, 2_000, [1.0], [460_000]),
        Contender("lacking", unused, error=UnsupportedOperation()),
        Contender("broken", unused, error=DriverError("no server")),
    ]

    lines = page.render_rates("Drain", "", contenders, memory=True).splitlines()

    assert lines[-4:] == [
        f"| {RAW} | 2,000 | 2,000 | 2,000 to 2,000 |  | 230 |",
        "| slow | 1,000 | 500 | 250 to 1,000 | 4.00 | 0 |",
        "",
        "broken failed: no server",
    ]
