"""Collect the time of each step at each size, and format the scaling tables."""

from __future__ import annotations

import statistics
from collections.abc import Awaitable, Callable, Mapping, Sequence

# A function that runs one or more benchmark steps and returns the seconds that each took, by step name.
Work = Callable[[], Awaitable[dict[str, float]]]
# The median duration in seconds, by step name.
Timings = dict[str, float]


async def measure(workloads: Sequence[Work], rounds: int) -> Timings:
    """Run all steps once per round and return their median times. An extra first round is an unrecorded warm-up."""
    return (await measure_interleaved({0: workloads}, rounds))[0]


async def measure_interleaved(
    workloads_by_size: Mapping[int, Sequence[Work]], rounds: int
) -> dict[int, Timings]:
    """Return the median times for each size. Sizes are interleaved, so that noise affects all of them alike."""
    samples: dict[int, dict[str, list[float]]] = {size: {} for size in workloads_by_size}
    for round_number in range(rounds + 1):
        for size, workloads in workloads_by_size.items():
            for work in workloads:
                for name, seconds in (await work()).items():
                    samples[size].setdefault(name, [])
                    if round_number:
                        samples[size][name].append(seconds)
    return {
        size: {name: statistics.median(seconds) for name, seconds in steps.items()}
        for size, steps in samples.items()
    }


def format_depth_table(label: str, timings: Mapping[int, Timings]) -> str:
    """Return a table of each step's time in ms at each size, and its ratio to the time at the smallest size."""
    sizes = sorted(timings)
    headers = [f"{size:,}" for size in sizes] + [f"{size // sizes[0]}x" for size in sizes[1:]]
    lines = [f"| ms, {label} | {' | '.join(headers)} |", "|---|" + "---:|" * len(headers)]
    for name in timings[sizes[0]]:
        times_ms = [timings[size][name] * 1000 for size in sizes]
        cells = [_format(time_ms) for time_ms in times_ms] + [
            f"{time_ms / times_ms[0]:.2f}" for time_ms in times_ms[1:]
        ]
        lines.append(f"| {name} | {' | '.join(cells)} |")
    return "\n".join(lines)


def format_batch_table(timings: Mapping[int, Timings]) -> str:
    """Return a table of microseconds per item at each batch size.

    The last column divides the cost at the largest batch size by the lowest cost in the row.
    """
    sizes = sorted(timings)
    headers = [f"{size:,}" for size in sizes]
    lines = [
        f"| µs per item, by batch size | {' | '.join(headers)} | last ÷ lowest |",
        "|---|" + "---:|" * (len(headers) + 1),
    ]
    for name in timings[sizes[0]]:
        times_us = [timings[size][name] / size * 1_000_000 for size in sizes]
        lines.append(
            f"| {name} | {' | '.join(map(_format, times_us))} | {times_us[-1] / min(times_us):.2f} |"
        )
    return "\n".join(lines)


def _format(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{value:.2f}"
