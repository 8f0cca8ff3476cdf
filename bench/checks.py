"""Decide whether the game's runs passed their checks."""

from __future__ import annotations

from collections.abc import Iterator

from bench.records import Raw

_MIN_ANSWERED_SHARE = 0.9  # below 1, because the last guesses are in flight when the window ends
_SHED = ("503 unavailable", "503 server_full")  # a request that timed out, and a newcomer who was turned away


def kept_up(run: Raw) -> bool:
    """Return whether a run answered its guesses as fast as they were offered."""
    return bool(run["report"]["rate_in_window"] >= _MIN_ANSWERED_SHARE * run["options"]["rate"])


def shed_requests(run: Raw) -> int:
    """Return the number of Mini App requests that were still refused with 503 when their client stopped retrying."""
    app = run["report"].get("miniapp")
    return sum(app["failures"].get(cause, 0) for cause in _SHED) if app else 0


def section_failures(section: str, data: Raw) -> list[str]:
    """Return the failed checks in a section's results. The sections on job queues have none."""
    match section:
        case "load" | "miniapp" | "scenarios" | "soak" | "groups":
            return failures(data)
        case "release":
            return failures({"runs": [pair[key] for pair in data["pairs"] for key in ("release", "current")]})
        case "crowd":
            return list(crowd_failures(data))
        case "scaling":
            return [f"the audit check {name} failed" for name in data["violations"]]
    return []


def failures(data: Raw) -> list[str]:
    """Return the failed checks in the results of a game benchmark.

    A run below capacity must also keep up. An overloaded one may shed requests, but must pass every other check.
    """
    found = [
        f"{run['database']}, overloaded: {problem}"
        for run in data.get("overload", ())
        for problem in _problems(run, may_shed=True)
    ]
    for run in data["runs"]:
        found += [f"{run['database']}: {problem}" for problem in _problems(run)]
        if "overload" in data and not kept_up(run):
            answered, offered = run["report"]["rate_in_window"], run["options"]["rate"]
            found.append(f"{run['database']}: only {answered:,.0f} of {offered:,} guesses/s were answered")
    return found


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


def _problems(run: Raw, *, may_shed: bool = False) -> list[str]:
    report = run["report"]
    problems = [sentence.rstrip(".") for sentence in report["broken"]]
    if may_shed and shed_requests(run):
        problems = [problem for problem in problems if not problem.endswith(_SHED)]
    if violations := report["telegram"]["chat_violations"]:
        problems.append(f"{violations:,} requests exceeded a per-chat limit")
    return problems
