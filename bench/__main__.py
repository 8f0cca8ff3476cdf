"""Run the benchmarks and write bench/README.md from their raw results."""

from __future__ import annotations

import argparse
import sys
import time
from collections.abc import Callable
from pathlib import Path

from bench import game, page, records
from bench.peers import comparing
from bench.peers.installing import NotInstalled
from bench.records import ROOT, Raw, Record
from codemojex.concurrency import runtime
from codemojex.config.errors import CommandError

DEFAULT_SECTIONS = ("load", "scenarios", "miniapp", "profile", "release", "queues")
LONG_SECTIONS = ("soak", "groups")


def main() -> int:
    """Measure the chosen sections, saving each result as its section finishes. Return 1 if any failed."""
    options = _options()
    folder = ROOT / ("build/bench-smoke" if options.smoke else "bench")
    results_folder = folder / "results"
    results_folder.mkdir(parents=True, exist_ok=True)
    has_failed = False
    for name in options.sections:
        print(f"{name} ...", flush=True)
        commit, started_at = records.commit(), time.monotonic()
        try:
            data = _section(name, options, results_folder)()
        except (game.RunFailed, NotInstalled, CommandError) as error:
            print(f"{name} failed: {error}", file=sys.stderr, flush=True)
            has_failed = True
            continue
        took_s = round(time.monotonic() - started_at)
        Record(commit, records.machine(), options.smoke, took_s, data).save(results_folder, name)
        print(f"{name} took {took_s} s", flush=True)
    saved_records = records.load(results_folder)
    page.write(folder, saved_records)
    print(f"Wrote {folder / 'README.md'}. {page.describe_provenance(saved_records)}")
    return int(has_failed)


def _section(name: str, options: argparse.Namespace, results_folder: Path) -> Callable[[], Raw]:
    plan = game.SMOKE if options.smoke else game.Plan()
    comparison = (
        comparing.ComparisonOptions(jobs=1_000, rounds=1) if options.smoke else comparing.ComparisonOptions()
    )
    return {
        "load": lambda: game.load(plan),
        "scenarios": lambda: game.scenarios(plan),
        "miniapp": lambda: game.miniapp(plan),
        "profile": lambda: game.cpu_profile(plan),
        "release": lambda: game.release(plan, options.release),
        "queues": lambda: runtime.run(
            lambda: comparing.compare(comparison, "make bench", results_folder / "peers.md")
        ),
        "soak": lambda: game.soak(plan),
        "groups": lambda: game.groups(plan),
    }[name]


def _options() -> argparse.Namespace:
    parser = argparse.ArgumentParser("python -m bench", description=__doc__)
    parser.add_argument(
        "sections",
        nargs="*",
        metavar="SECTION",
        help=f"any of {', '.join(DEFAULT_SECTIONS)} (the default), or the long ones: {', '.join(LONG_SECTIONS)}",
    )
    parser.add_argument("--release", metavar="PYTHON", help="the interpreter of a release to compare with")
    parser.add_argument("--smoke", action="store_true", help="run briefly and write to build/bench-smoke")
    parser.add_argument("--render", action="store_true", help="only write the page from the saved results")
    options = parser.parse_args()
    if unknown_sections := [
        name for name in options.sections if name not in (*DEFAULT_SECTIONS, *LONG_SECTIONS)
    ]:
        parser.error(
            f"a section must be one of {', '.join((*DEFAULT_SECTIONS, *LONG_SECTIONS))}, not {unknown_sections[0]}"
        )
    if options.render and options.sections:
        parser.error("--render measures nothing, so it takes no sections")
    if "release" in options.sections and not options.release:
        parser.error("the release section requires --release PYTHON")
    if options.release:
        options.release = str(
            Path(options.release).absolute()
        )  # keep symlinks, because the link's location selects the virtual environment
        if not Path(options.release).is_file():
            parser.error(f"--release must be a Python executable, not {options.release}")
    if not options.sections and not options.render:
        options.sections = [name for name in DEFAULT_SECTIONS if name != "release" or options.release]
    return options


if __name__ == "__main__":
    sys.exit(main())
