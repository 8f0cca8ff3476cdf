"""Choose the arrival rates that lead to the highest one at which everyone gets a board promptly."""

from __future__ import annotations

from collections.abc import Sequence
from math import sqrt

from bench.records import Raw

PRECISION = 1.2
"""The search ends when the lowest rate that failed is within this factor of the highest that held."""

_EASY_MS = 1_500  # if no board took longer, the limit is not near


def bounds(runs: Sequence[Raw]) -> tuple[Raw | None, Raw | None]:
    """Return the run at the highest rate that held, and the one at the lowest rate that did not."""
    ordered = sorted(runs, key=lambda run: run["rate"])
    held = [run for run in ordered if run["prompt_boards"] == run["arrived"]]
    failed = [run for run in ordered if run["prompt_boards"] < run["arrived"]]
    return (held[-1] if held else None), (failed[0] if failed else None)


def next_rate(
    runs: Sequence[Raw], first_rate: int, max_runs: int, extra_runs: int, max_rate: int | None = None
) -> int | None:
    """Return the rate to try next, or None to stop. The extra runs are made only while a bound is missing."""
    held, failed = bounds(runs)
    if held and failed:
        is_done = len(runs) >= max_runs or failed["rate"] <= PRECISION * held["rate"]
        rate = None if is_done else round(sqrt(held["rate"] * failed["rate"]))
    elif len(runs) >= max_runs + extra_runs:
        rate = None
    elif held:
        factor = 1.44 if held["board_ms"]["max"] < _EASY_MS else PRECISION
        rate = max(held["rate"] + 1, int(factor * held["rate"]))
    elif failed:
        # The earlier the first person was late, the further the rate was above the limit.
        factor = 0.9 * sqrt((failed["first_late_s"] or 0.0) / failed["seconds"])
        rate = max(1, int(failed["rate"] * min(0.84, max(0.3, factor))))
    else:
        rate = first_rate
    if rate and max_rate:
        rate = min(rate, max_rate)
    return None if any(run["rate"] == rate for run in runs) else rate
