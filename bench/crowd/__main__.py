"""Measure a crowd on this version and on an earlier commit, and print the results."""

from __future__ import annotations

import argparse
import dataclasses
import json
import sys

from bench import checks, records
from bench.baseline.bots import AIOGRAM
from bench.crowd import measuring
from bench.crowd.measuring import DEFAULT_PARTS, PARTS, Plan
from bench.crowd.rush import Rush
from bench.crowd.subjects import CURRENT, DATABASES
from bench.page import crowd as page
from bench.records import ROOT, Raw, Record, git

RUN_FOLDER = ROOT / "build/bench-crowd"

_DEFAULT_DATABASES = ("sqlite", "far")


def main() -> int:
    """Measure, and print the results. Return 1 if a check failed."""
    options = _options()
    plan = measuring.SMOKE if options.smoke else Plan()
    plan = dataclasses.replace(
        plan,
        rounds=options.rounds or plan.rounds,
        compared_rounds=options.rounds or plan.compared_rounds,
        rush_s=options.seconds or plan.rush_s,
        chat_s=options.seconds or plan.chat_s,
        search_runs=options.search_runs or plan.search_runs,
    )
    names = {"commit": options.commit, "current": CURRENT, "aiogram": AIOGRAM}
    versions = [version for key in options.version or names if (version := names[key])]
    databases = [DATABASES[key] for key in options.database]
    results: Raw = {}
    if options.rate:
        for part in options.only:
            for subject in measuring.subjects(part, versions, databases):
                rush = Rush(part == "app", options.rate, plan.rush_s, think_s=plan.think_s)
                measuring.runs_of(results, part, subject).append(measuring.measure_once(part, rush, subject))
    else:
        results = _measure_and_report(options, plan, versions, databases)
    if failures := list(checks.crowd_failures(results)):
        print("\nThe benchmark FAILED:", *failures, sep="\n  ", file=sys.stderr)
    return int(bool(failures))


def _measure_and_report(
    options: argparse.Namespace, plan: Plan, versions: list[str], databases: list[str]
) -> Raw:
    """Replace the chosen runs among those that are saved for this commit, and render all of them."""
    commit, machine = records.commit(), records.machine()
    # Each commit has its own file, so that a report never mixes the runs of two.
    name = f"{commit.replace(' ', '-')}{'-smoke' * options.smoke}"
    RUN_FOLDER.mkdir(parents=True, exist_ok=True)
    saved = RUN_FOLDER / f"{name}.json"
    results: Raw = json.loads(saved.read_text("utf-8"))["data"] if saved.exists() else {}
    if not options.resume:
        for part in options.only:
            for subject in measuring.subjects(part, versions, databases):
                measuring.runs_of(results, part, subject).clear()
                for later_part, search in measuring.SEARCH_BEFORE.items():
                    if search == part:
                        measuring.runs_of(results, later_part, subject).clear()

    def save() -> None:
        Record(commit, machine, options.smoke, 0, results).save(RUN_FOLDER, name)

    measuring.measure(plan, results, options.only, versions, databases, save)
    print(f"\nMeasured at commit {commit} on {machine}.\n\n{page.section(results)}")
    print(f"\nThe raw results are in {saved}.")
    return results


def _options() -> argparse.Namespace:
    parser = argparse.ArgumentParser("python -m bench.crowd", description=__doc__)
    add = parser.add_argument
    add("commit", metavar="COMMIT", nargs="?", help="the commit to compare with")
    add(
        "--only",
        nargs="+",
        choices=PARTS,
        default=DEFAULT_PARTS,
        metavar="PART",
        help=f"any of {', '.join(PARTS)}",
    )
    add("--version", nargs="+", choices=("current", "commit", "aiogram"), help="measure only these bots")
    add(
        "--database", nargs="+", choices=DATABASES, default=_DEFAULT_DATABASES, help="postgres is on loopback"
    )
    add("--rate", type=float, help="with --only chat or app: follow one rush to its end")
    add(
        "--seconds",
        type=float,
        help=f"how long people arrive; {Plan().chat_s:g} in chat, else {Plan().rush_s:g}",
    )
    add("--rounds", type=int, help="runs of each part but the searches; the report shows their median")
    add("--search-runs", type=int, help=f"rushes in each search; {Plan().search_runs} by default")
    add("--resume", action="store_true", help="keep this commit's saved runs, and add those that are missing")
    add("--smoke", action="store_true", help="run briefly")
    options = parser.parse_args()
    for name in ("rate", "seconds", "rounds", "search_runs"):
        if (value := getattr(options, name)) is not None and not value > 0:
            parser.error(f"--{name.replace('_', '-')} must be above 0, not {value}")
    if options.rate and not set(options.only) <= {"chat", "app"}:
        parser.error("--rate requires --only chat, --only app, or both")
    if "commit" in (options.version or ()) and not options.commit:
        parser.error("--version commit requires COMMIT")
    if options.commit:
        if not (
            found := git(
                ROOT, "rev-parse", "--verify", "--quiet", "--short=8", f"{options.commit}^{{commit}}"
            )
        ):
            parser.error(f"COMMIT must be a commit of this repository, not {options.commit}")
        options.commit = found
    options.only = [part for part in PARTS if part in options.only]
    return options


if __name__ == "__main__":
    sys.exit(main())
