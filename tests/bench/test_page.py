"""The benchmark page is derived from the raw results, and flags anything that a reader should not trust."""

from __future__ import annotations

import dataclasses
from xml.etree import ElementTree

from bench import page, records
from bench.page import queues, release
from bench.page.chart import Point, render_svg
from bench.peers.measuring import BASELINE, RAW, TASKS
from bench.records import ROOT, Raw, Record

RECORD = Record("abc1234", "a laptop", smoke=False, took_s=1, data={})


def test_the_committed_page_matches_the_committed_results():
    rendered = page.render(records.load(ROOT / "bench/results"))
    assert (ROOT / "bench/README.md").read_text("utf-8") == rendered, "run `make bench ARGS=--render`"


def test_mixed_commits_and_smoke_runs_are_flagged():
    assert "**" not in page.describe_provenance({"load": RECORD, "soak": RECORD})
    mixed = page.describe_provenance({"load": RECORD, "soak": dataclasses.replace(RECORD, commit="def5678")})
    assert all(word in mixed for word in ("**Warning", "load at commit abc1234", "soak at commit def5678"))
    assert "smoke" in page.describe_provenance({"load": dataclasses.replace(RECORD, smoke=True)})


def _run(rate: float, *broken: str) -> Raw:
    return {"options": {"seconds": 10}, "report": {"rate_in_window": rate, "memory": [], "broken": broken}}


def test_release_section_compares_paired_runs_and_shows_failed_checks():
    rates = ((100, 300), (200, 220), (400, 480))
    pairs = [{"case": "peak", "release": _run(old), "current": _run(new)} for old, new in rates]
    pairs[0]["current"] = _run(300, "2 guesses have no score")

    section = release.section({"release": "old", "pairs": pairs})

    assert "| 200 | 300 | 1.20 | 1.10 to 3.00 |" in section
    assert "2 guesses have no score" in section


def test_typed_tasks_are_compared_with_task_frameworks_and_failures_are_shown():
    rates = {BASELINE: 1_000, RAW: 800, TASKS: 600, "bee-queue": 400, "BlitzQ": 200}
    runs: Raw = {name: {"jobs": rate, "times_s": [1.0], "bytes_left": [0]} for name, rate in rates.items()}
    runs["Celery"] = {"error": "the driver exited"}
    data = {"setup": "", "rounds": 1, "payload_bytes": 100, "leases": 10, "absent": {"ArdiQ": "needs 3.12"}}

    section = queues.section(data | {"operations": {"enqueue": runs, "drain": runs, "extend": {}}})

    expected = (
        "2.00× as fast as bee-queue",
        "3.00× as fast as BlitzQ",
        "80%",
        "the driver exited",
        "needs 3.12",
    )
    assert [words for words in expected if words not in section] == []


def test_the_chart_has_a_logarithmic_latency_axis():
    chart = ElementTree.fromstring(render_svg({"SQLite": [Point(100, 10, 100), Point(200, 10, 1_000)]}))  # noqa: S314

    p99, p50 = (
        [float(point.split(",")[1]) for point in line.attrib["points"].split()]
        for line in chart.findall("{*}polyline")
    )

    assert p50[0] == p50[1] > p99[0]
    assert abs((p50[0] - p99[0]) - (p99[0] - p99[1])) < 0.2
