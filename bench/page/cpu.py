"""Render the CPU profile section of bench/README.md, grouping sampled functions by the step of handling a guess."""

from __future__ import annotations

from collections import Counter

from bench.page.markdown import blocks, table
from bench.records import Raw

TITLE = "## CPU profile"
_OTHER_STEP = "Everything else"
# Pairs of (path prefix, step name). A function belongs to the step of the first prefix that matches it.
_STEPS = (
    ("codemojex/bot/polling", "Fetch updates"),
    ("codemojex/bot/", "Admit guesses and start games"),
    ("codemojex/play/actions/", "Admit guesses and start games"),
    ("codemojex/scoring/worker", "Score guesses and end games"),
    ("codemojex/scoring/", "Use the job queue"),
    ("codemojex/outbound/wakeups", "Use the job queue"),
    ("codemojex/outbound/limits/", "Apply rate limits"),
    ("codemojex/outbound/claims", "Claim, render and mark messages"),
    ("codemojex/outbound/", "Schedule and send messages"),
    ("emq/", "Use the job queue"),
    ("begin and commit", "Begin and commit transactions"),
    ("the event loop", "Run the event loop and read sockets"),
)


def section(data: Raw) -> str:
    """Render this section from the "profile" benchmark's results."""
    by_role = {role: _sum_by_step(costs) for role, costs in data["us_by_function"].items()}
    total = sum(by_role.values(), Counter[str]())
    steps = sorted(total, key=lambda step: (step == _OTHER_STEP, -total[step]))
    rows = [
        [step, *(f"{costs[step]:,}" if costs[step] else "" for costs in by_role.values())] for step in steps
    ]
    report = data["report"]
    cores = {role: us * report["rate_in_window"] / 1e6 for role, us in report["processor_us"].items()}
    shares = ", ".join(
        f"{role} {share:.0%}" for role, share in sorted(cores.items(), key=lambda item: -item[1])
    )
    return blocks(
        TITLE,
        "CPU time per guess at the peak rate, sampled on SQLite with rate limits off.",
        table(["Step", *(f"{role.capitalize()}, µs" for role in by_role)], rows),
        f"By package, the bot's largest costs are {_packages(data['us_by_package']['bot'])}.",
        f"Each process can use one core. As shares of a core, they used: {shares}.\n"
        f"That is {sum(cores.values()):.1f} of the machine's {data['cores']} cores. "
        "Latency rises steeply as a process approaches a full core;\n"
        "if that process is the bot, move sending to a separate notifier.",
        "At lower rates a guess costs more, because batches are smaller. On a quiet bot, each guess pays for its own "
        "queue calls and for four transactions:\n"
        "to admit it, to score it, to claim its message and to mark that as sent. "
        "`python -m bench.profile --rate 5` prints that profile.",
    )


def _packages(costs: dict[str, float]) -> str:
    largest_costs = sorted(costs.items(), key=lambda item: -item[1])[:4]
    return "; ".join(f"{name} ({us / sum(costs.values()):.0%})" for name, us in largest_costs)


def _sum_by_step(costs: dict[str, float]) -> Counter[str]:
    steps: Counter[str] = Counter()
    for function, us in costs.items():
        steps[next((step for prefix, step in _STEPS if function.startswith(prefix)), _OTHER_STEP)] += round(
            us
        )
    return steps
