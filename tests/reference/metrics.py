"""The metrics reference, from the game's metric definitions and the metrics that emq builds."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import fields

from codemojex.monitoring import metric_definitions as definitions
from emq.monitoring.metrics import (
    Metric,
    _duration_metrics,
    _fleet_metrics,
    _outbox_metrics,
    _queue_metrics,
    _task_metrics,
    of_worker,
)
from emq.monitoring.stats import WorkerStats
from emq.queue.views import Ages
from emq.results import Counts
from tests.reference.markdown import code, page, table

COLUMNS = ("Metric", "Type", "Label", "Description")

INTRO = """\
With `OPS_LISTEN` set, each game process serves Prometheus metrics at `/metrics`.
`emq work MODULE:app --metrics PORT` serves the `emq_` metrics. Sum counters across processes unless a section says
otherwise; they reset when their process restarts.

Latency histograms share buckets from 5 ms to one hour. A player's total wait is `codemojex_message_age_seconds` plus
`codemojex_answer_seconds`. For p99 reply latency, use `histogram_quantile(0.99, sum by (le)
(rate(codemojex_answer_seconds_bucket[5m])))`."""

STANDARD = """\
On Linux, each process also exports the standard metrics for CPU time, memory and file descriptors:
`process_cpu_seconds_total`, `process_resident_memory_bytes`, `process_virtual_memory_bytes`, `process_open_fds`,
`process_max_fds`, `process_start_time_seconds`."""


def render() -> str:
    counts, ages = (kind(**{each.name: 0 for each in fields(kind)}) for kind in (Counts, Ages))
    return page(
        "Metrics",
        "codemojex/monitoring/metric_definitions.py and emq/monitoring/metrics.py",
        INTRO,
        "## Deployment",
        "Every process reports the same values, so aggregate them with `max`.",
        _game_table(definitions.DEPLOYMENT_METRICS),
        "## Every process",
        _game_table(definitions.PROCESS_METRICS),
        STANDARD,
        "## Bot",
        _game_table(definitions.BOT_METRICS),
        "## Mini App",
        "A bot exports these while `MINIAPP_URL` is set.",
        _game_table(definitions.MINIAPP_METRICS),
        "## Worker",
        _game_table(definitions.WORKER_METRICS),
        "## Notifier",
        _game_table(definitions.NOTIFIER_METRICS),
        "## emq queues",
        "These metrics also have a `queue` label. They are read from the server, so aggregate them with `max`.",
        _emq_table(_queue_metrics("", counts, ages, paused=False)),
        "## emq workers",
        "These metrics also have a `queue` label.",
        _emq_table(of_worker("", WorkerStats())),
        "## emq console",
        "The console serves these at `/metrics`, with the queues' metrics. They also have a `queue` label. "
        "The game's processes serve `emq_problems` too.",
        _emq_table(_fleet_metrics("", [], [])),
        "## emq tasks",
        "The game has no tasks and no outbox, so only `emq work` exports the remaining metrics.",
        _emq_table(_task_metrics("", {}) + _duration_metrics("", {}, {})),
        "## emq outbox",
        "A worker with an [outbox](../emq/transactions.md) reads these from the database. Aggregate with `max`.",
        _emq_table(_outbox_metrics(0, None, 0, 0, 0)),
    )


def _row(name: str, kind: str, label: str, description: str) -> tuple[str, ...]:
    return code(f"{name}_total" if kind == "counter" else name), kind, code(*label.split()), description


def _game_table(metrics: Mapping[str, definitions.Definition]) -> str:
    return table(
        COLUMNS, (_row(name, each.kind, " ".join(each.labels), each.help) for name, each in metrics.items())
    )


def _emq_table(metrics: Iterable[Metric]) -> str:
    rows = []
    for metric in metrics:
        label = "".join(metric.labels[1:])
        values = (
            f" Values: {code(*(sample[1] for sample in metric.samples))}." if label and metric.samples else ""
        )
        rows.append(_row(metric.name, metric.kind, label, metric.help + values))
    return table(COLUMNS, rows)
