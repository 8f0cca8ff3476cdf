"""What `codemojex doctor` reports about the round trip to the database."""

from __future__ import annotations

import re
from types import SimpleNamespace

import pytest
from sqlalchemy import make_url

from codemojex.cli.doctor import distance
from codemojex.cli.doctor.checks import run_checks
from codemojex.cli.doctor.findings import Level
from codemojex.config.settings import read_settings
from tests.support.relay import distant


@pytest.fixture
def doctor(tmp_path):
    async def findings(url):
        found = await run_checks(read_settings(_env_file=None, codemojex_home=tmp_path, database_url=url))
        return {finding.what: finding for finding in found}

    return findings


@pytest.mark.matrix
async def test_doctor_notes_a_distant_postgresql_without_failing(doctor, postgres_url):
    with distant(postgres_url, round_trip_ms=12) as relay_url:
        relay = make_url(relay_url)  # it has the relay's address, but no user or password
        url = make_url(postgres_url).set(host=relay.host, port=relay.port)
        findings = await doctor(url.render_as_string(hide_password=False))

    # A busy machine can only lengthen the relay's delay, so the test sets no upper limit.
    finding = findings["database distance"]
    assert float(re.search(r"([\d.]+) ms", finding.seen)[1]) >= 12
    assert (finding.level, finding.is_problem) == (Level.NOTE, False)
    assert findings["database"].level is Level.OK


@pytest.mark.slow
async def test_doctor_reports_no_distance_for_sqlite(doctor, sqlite_url):
    findings = await doctor(sqlite_url)

    assert findings["database"].level is Level.OK
    assert "database distance" not in findings


def test_round_trip_is_the_median_of_single_statements(monkeypatch):
    durations_s, elapsed_s = iter([0.9, 0.001, 0.003, 0.002, 0.002]), []

    def execute(_):
        elapsed_s.append(next(durations_s))
        return SimpleNamespace(close=lambda: None)

    monkeypatch.setattr(distance, "time", SimpleNamespace(perf_counter=lambda: sum(elapsed_s)))
    tx = SimpleNamespace(dialect=SimpleNamespace(name="postgresql"), exec_driver_sql=execute)

    assert distance.measure_round_trip_ms(tx) == pytest.approx(2)


@pytest.mark.parametrize(
    ("round_trip_ms", "shown", "level"),
    [
        (2.14, "2.1", Level.OK),
        (9.94, "9.9", Level.OK),
        (9.96, "10.0", Level.NOTE),
        (80, "80.0", Level.NOTE),
    ],
)
def test_only_a_round_trip_of_10_ms_or_more_gets_advice(round_trip_ms, shown, level):
    finding = distance.distance_finding(round_trip_ms)

    assert f" {shown} ms " in finding.seen
    assert (finding.level, bool(finding.cure)) == (level, level is Level.NOTE)
