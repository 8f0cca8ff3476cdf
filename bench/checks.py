"""Decide whether a section's runs passed their checks."""

from __future__ import annotations

from collections.abc import Iterator

from bench.records import Raw


class RunFailed(Exception):
    """A run produced no report."""


def section_failures(section: str, data: Raw) -> list[str]:
    """Return the failed checks in a section's results. Most sections on job queues have none."""
    match section:
        case "scenarios":
            return list(swarm_failures(data))
        case "crowd":
            return list(crowd_failures(data))
        case "scaling":
            return [f"the audit check {name} failed" for name in data["violations"]]
        case "batches":
            return list(batch_failures(data))
    return []


def batch_failures(data: Raw) -> Iterator[str]:
    """Yield the contenders that did not store each event once. A peer may be absent, but emq must not."""
    for name, runs in data["runs"].items():
        if wrong := sum(run.get("wrong", 0) for run in runs):
            yield f"{name}: {wrong:,} events were lost or repeated"
    yield from (f"{name}: {reason}" for name, reason in data["absent"].items() if name.startswith("emq"))


def swarm_failures(data: Raw) -> Iterator[str]:
    """Yield the checks that failed in runs of `codemojex swarm`."""
    for report in (run["report"] for run in data["runs"]):
        yield from (sentence.rstrip(".") for sentence in report["broken"])
        if violations := report["telegram"]["chat_violations"]:
            yield f"{violations:,} requests exceeded a per-chat limit"


def crowd_failures(results: Raw) -> Iterator[str]:
    """Yield the checks that failed in the crowd benchmark.

    Falling behind is a result there, not a failure. But if a rush in the app is followed to its end, everyone who got a
    board must finish.
    """
    for part, by_version in results.items():
        for version, by_database in by_version.items():
            for database, run in ((name, run) for name, runs in by_database.items() for run in runs):
                problems = [
                    *([f"{run['lost']:,} guesses were lost"] if run["lost"] else []),
                    *(
                        [f"{run['gave_up']:,} people gave up after getting a board"]
                        if run.get("gave_up")
                        else []
                    ),
                    *(f"the audit check {name} failed" for name in run["violations"]),
                    *(f"{n:,} requests failed with {cause}" for cause, n in run.get("failures", {}).items()),
                ]
                yield from (f"{part}, {version}, {database}: {problem}" for problem in problems)
