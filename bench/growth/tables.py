"""Collect the time of each step at each size, and format the scaling tables."""

from __future__ import annotations

import statistics
from collections.abc import Awaitable, Callable, Mapping, Sequence

# A function that runs one or more benchmark steps and returns the seconds that each took, by step name.
Work = Callable[[], Awaitable[dict[str, float]]]
# The median duration in seconds, by step name.
Timings = dict[str, float]


async def measure(works: Sequence[Work], rounds: int) -> Timings:
    """Run all steps once per round and return their median times. An extra first round is an unrecorded warm-up."""
    return (await measure_interleaved({0: works}, rounds))[0]


async def measure_interleaved(works: Mapping[int, Sequence[Work]], rounds: int) -> dict[int, Timings]:
    """Return the median times for each size. Sizes are interleaved, so that noise affects all of them alike."""
    found: dict[int, dict[str, list[float]]] = {size: {} for size in works}
    for round_number in range(rounds + 1):
        for size, each in works.items():
            for work in each:
                for name, seconds in (await work()).items():
                    found[size].setdefault(name, [])
                    if round_number:
                        found[size][name].append(seconds)
    return {
        size: {name: statistics.median(seconds) for name, seconds in steps.items()}
        for size, steps in found.items()
    }


def format_depth_table(label: str, found: Mapping[int, Timings]) -> str:
    """Return a table of each step's time in ms at each size, and its ratio to the time at the smallest size."""
    sizes = sorted(found)
    head = [f"{size:,}" for size in sizes] + [f"{size // sizes[0]}x" for size in sizes[1:]]
    lines = [f"| ms, {label} | {' | '.join(head)} |", "|---|" + "---:|" * len(head)]
    for name in found[sizes[0]]:
        ms = [found[size][name] * 1000 for size in sizes]
        cells = [_format(each) for each in ms] + [f"{each / ms[0]:.2f}" for each in ms[1:]]
        lines.append(f"| {name} | {' | '.join(cells)} |")
    return "\n".join(lines)


def format_batch_table(found: Mapping[int, Timings]) -> str:
    """Return a table of microseconds per item at each batch size.

    The last column divides the cost at the largest batch size by the lowest cost in the row.
    """
    sizes = sorted(found)
    head = [f"{size:,}" for size in sizes]
    lines = [
        f"| µs per item, by batch size | {' | '.join(head)} | last ÷ lowest |",
        "|---|" + "---:|" * (len(head) + 1),
    ]
    for name in found[sizes[0]]:
        us = [found[size][name] / size * 1_000_000 for size in sizes]
        lines.append(f"| {name} | {' | '.join(map(_format, us))} | {us[-1] / min(us):.2f} |")
    return "\n".join(lines)


def _format(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{value:.2f}"
