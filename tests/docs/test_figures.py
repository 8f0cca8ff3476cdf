"""The figures and comparisons of the two front pages agree with the benchmarks' committed results."""

from __future__ import annotations

import re
from itertools import product

import pytest

from bench import records
from bench.page import queues, readme, scenarios
from bench.page.ratio import Ratio
from bench.records import ROOT

pytestmark = pytest.mark.slow

EMQ_PAGE = (ROOT / "docs/emq/README.md").read_text("utf-8")
BENCH_PAGE = (ROOT / "bench/README.md").read_text("utf-8")
SCALE_PAGE = (ROOT / "docs/operating/scale.md").read_text("utf-8")
RESULTS = records.load(ROOT / "bench/results")
APP, DJANGO, OUTBOX = "emq.App", "emq's Django backend", "emq's outbox"
DJANGOS = [DJANGO, f"{DJANGO} with its log"]
DJANGO_PEERS, POSTGRES_PEERS = ["django-tasks-db", "django-tasks-rq"], ["PgQueuer", "procrastinate", "Oban"]
LIGHT_PEERS = ["cauli", "mayu", "huey"]

# The words on emq's page, the section and measures that they rest on, and whose results must be above whose.
CLAIMS = [
    ("faster than dramatiq, huey and Celery", "distant", "drain busy", [APP], ["dramatiq", "huey", "Celery"]),
    ("Only cauli", "everyday", "drain", [APP], ["mayu", "dramatiq", "huey", "Celery"]),
    ("is faster than django-tasks-db and django-tasks-rq", "everyday", "enqueue drain", DJANGOS, DJANGO_PEERS),
]  # fmt: skip
# Each loss has its words on emq's page, and its row among the reasons on the benchmarks' page.
LOSSES = [
    ("runs more `def` tasks there", "tasks on loopback | cauli |", "everyday", "drain", ["cauli"], [APP]),
    ("huey start a job sooner", "pickup | cauli, mayu, huey |", "everyday", "pickup_ms", [APP], LIGHT_PEERS),
    ("huey start a job sooner", "pickup | cauli, mayu, huey |", "distant", "pickup_ms", [APP], ["cauli", "huey"]),
    ("and use less memory", "memory | cauli, mayu, huey |", "everyday", "mib", [APP], LIGHT_PEERS),
    ("PgQueuer drains faster", "committed jobs | PgQueuer |", "transactions", "drain", ["PgQueuer"], [OUTBOX]),
    ("It commits and", "a job | PgQueuer, procrastinate, Oban", "transactions", "enqueue", POSTGRES_PEERS, [OUTBOX]),
    ("Oban and procrastinate", "PgQueuer, procrastinate, Oban", "transactions", "pickup_ms", [OUTBOX], POSTGRES_PEERS),
    ("more memory", "memory | django-tasks-db, django-tasks-rq |", "everyday", "mib", [DJANGO], DJANGO_PEERS),
    ("dramatiq run more tasks", "server | cauli, dramatiq", "distant", "drain busy", ["cauli", "dramatiq"], [DJANGO]),
    ("start one sooner", "| cauli, huey, Celery |", "distant", "pickup_ms", [DJANGO], ["cauli", "huey", "Celery"]),
]  # fmt: skip


def test_the_front_pages_quote_the_results():
    assert readme.outdated(ROOT, RESULTS) == []


@pytest.mark.parametrize("database", ["SQLite", "PostgreSQL 2 ms away"])
def test_the_manual_quotes_the_crowd_benchmark(database):
    tapping, _, rush, long, app, *_ = re.findall(
        rf"^\| This version \| {database} \| ([\d,.]+) ", BENCH_PAGE, re.MULTILINE
    )

    assert f"| {database} | {tapping} | {rush} | {long} | {app} |" in SCALE_PAGE


def test_the_manual_quotes_the_crowd_under_a_bot_wide_limit():
    people = scenarios.people_at_once(scenarios.limited_run(RESULTS["scenarios"].data["runs"]))

    assert f"falls to about {people}." in SCALE_PAGE


def test_the_games_figures_are_checked_in_any_wording():
    figures = [line.partition(": ")[2] for line in readme.outdated_figures("", RESULTS)]

    def is_accepted(quoted: list[str]) -> bool:
        return not readme.outdated_figures(f"## Performance\n\nAny {', or '.join(quoted)}.\n", RESULTS)

    assert len(figures) == 14
    assert is_accepted(figures)
    assert not is_accepted(figures[::-1])
    assert not is_accepted([*figures, "9.99×"])
    for index in range(len(figures)):
        for wrong in ("", "99,999", "9.99×"):
            assert not is_accepted([*figures[:index], wrong, *figures[index + 1 :]])


@pytest.mark.parametrize("label", ["tasks/s | ", "enqueues/s | "])
def test_a_changed_figure_of_emq_is_noticed(label):
    assert readme.outdated_rows(EMQ_PAGE.replace(label, f"{label}1"), RESULTS)


def test_emq_leads_in_bulk_and_async_work():
    _, tasks = queues.standings(RESULTS["queues"].data)

    assert "leads in bulk and async work" in EMQ_PAGE
    assert all(tasks.against_best(measure)[0].low > 1 for measure in ("enqueue", "drain"))


@pytest.mark.parametrize("claim", CLAIMS, ids=lambda claim: claim[0])
def test_every_round_supports_a_claim(claim):
    words, *comparison = claim

    assert words in EMQ_PAGE
    assert_every_round_agrees(*comparison)


@pytest.mark.parametrize("loss", LOSSES, ids=lambda loss: loss[1])
def test_a_loss_is_named_on_the_front_page_and_explained_in_the_benchmarks(loss):
    words, row, *comparison = loss

    assert words in EMQ_PAGE
    assert row in BENCH_PAGE
    assert_every_round_agrees(*comparison)


def assert_every_round_agrees(section, measures, higher, lower):
    runs = RESULTS[section].data["runs"]
    for measure, above, below in product(measures.split(), higher, lower):
        ratio = Ratio.of(measure, runs[above], runs[below])
        assert ratio.rounds >= 3
        assert ratio.low > 1, f"{measure}: {above} has {ratio.describe(below)}"
