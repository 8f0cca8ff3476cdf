"""The figures and comparisons of the two front pages agree with the benchmarks' committed results."""

from __future__ import annotations

import re
from itertools import product

import pytest

from bench import records
from bench.page import readme
from bench.page.ratio import Ratio
from bench.records import ROOT

pytestmark = pytest.mark.slow

EMQ_PAGE = (ROOT / "docs/emq/README.md").read_text("utf-8")
RESULTS = records.load(ROOT / "bench/results")
APP, DJANGO, OUTBOX = "emq.App", "emq's Django backend", "emq's outbox"
DJANGOS = [DJANGO, f"{DJANGO} with its log"]
DJANGO_PEERS, POSTGRES_PEERS = ["django-tasks-db", "django-tasks-rq"], ["PgQueuer", "procrastinate", "Oban"]

# The words on emq's page, the section and measures that they rest on, and whose results must be above whose.
COMPARISONS = [
    ("faster than dramatiq, huey and Celery", "distant", "drain busy", [APP], ["dramatiq", "huey", "Celery"]),
    ("enqueues on loopback | mayu |", "everyday", "enqueue", ["mayu"], [APP]),
    ("memory | mayu, huey |", "everyday", "mib", [APP], ["mayu", "huey"]),
    ("pickup on loopback | mayu, huey |", "everyday", "pickup_ms", [APP], ["mayu", "huey"]),
    ("memory | django-tasks-db, django-tasks-rq |", "everyday", "mib", [DJANGO], DJANGO_PEERS),
    ("is faster than django-tasks-db and django-tasks-rq", "everyday", "enqueue drain", DJANGOS, DJANGO_PEERS),
    ("hosted server | dramatiq", "distant", "drain busy", ["dramatiq"], [DJANGO]),
    ("pickup | huey, Celery |", "distant", "pickup_ms", [DJANGO], ["huey", "Celery"]),
    ("tasks on loopback | mayu |", "everyday", "drain", ["mayu"], [APP]),
    ("job | PgQueuer, procrastinate, Oban |", "transactions", "pickup_ms", [OUTBOX], POSTGRES_PEERS),
    ("transaction | Oban |", "transactions", "enqueue", ["Oban"], [OUTBOX]),
    ("backlog of committed jobs | PgQueuer |", "transactions", "drain", ["PgQueuer"], [OUTBOX]),
]  # fmt: skip


def test_the_front_pages_quote_the_results():
    assert readme.outdated(ROOT, RESULTS) == []


@pytest.mark.parametrize("database", ["SQLite", "PostgreSQL 2 ms away"])
def test_the_manual_quotes_the_crowd_benchmark(database):
    page = (ROOT / "bench/README.md").read_text("utf-8")
    tapping, _, chat, long, app, *_ = re.findall(
        rf"^\| This version \| {database} \| ([\d,.]+) ", page, re.MULTILINE
    )

    assert f"| {database} | {tapping} | {chat} | {long} | {app} |" in (
        ROOT / "docs/operating/scale.md"
    ).read_text("utf-8")


def test_the_games_figures_are_checked_in_any_wording():
    figures = [line.partition(": ")[2] for line in readme.outdated_figures("", RESULTS)]

    def is_accepted(quoted: list[str]) -> bool:
        return not readme.outdated_figures(f"## Performance\n\nAny {', or '.join(quoted)}.\n", RESULTS)

    assert len(figures) == 6
    assert is_accepted(figures)
    assert not is_accepted(figures[::-1])
    assert not is_accepted([*figures, "9.99×"])
    for index in range(len(figures)):
        for wrong in ("", "99,999", "9.99×"):
            assert not is_accepted([*figures[:index], wrong, *figures[index + 1 :]])


@pytest.mark.parametrize("label", ["tasks/s | ", "pickup, ms | "])
def test_a_changed_figure_of_emq_is_noticed(label):
    assert readme.outdated_rows(EMQ_PAGE.replace(label, f"{label}1"), RESULTS)


@pytest.mark.parametrize(("words", "section", "measures", "higher", "lower"), COMPARISONS)
def test_every_round_supports_a_comparison(words, section, measures, higher, lower):
    runs = RESULTS[section].data["runs"]

    assert words in EMQ_PAGE
    for measure, above, below in product(measures.split(), higher, lower):
        ratio = Ratio.of(measure, runs[above], runs[below])
        assert ratio.rounds >= 3
        assert ratio.low > 1, f"{measure}: {above} has {ratio.describe(below)}"
