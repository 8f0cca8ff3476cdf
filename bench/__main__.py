"""Run the benchmarks. All sections together write bench/README.md, and so do some sections alone.

Those are crowd, scaling, batches and idle. Other runs print their results.
"""

from __future__ import annotations

import argparse
import dataclasses
import shutil
import sys
import time
import traceback
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from bench import checks, page, records, scenarios
from bench.baseline import measuring
from bench.batches import measuring as batches
from bench.crowd import measuring as crowd
from bench.distant import measuring as distant
from bench.everyday import measuring as everyday
from bench.everyday.roster import CONTENDERS
from bench.idle import measuring as idle
from bench.page import readme
from bench.peers import comparing
from bench.peers.installing import NotInstalled
from bench.records import ROOT, Raw, Record
from bench.scaling import measuring as scaling
from bench.transactions import measuring as transactions
from codemojex.concurrency import runtime
from codemojex.config.errors import CommandError

SECTIONS = (
    "crowd",
    "scaling",
    "baseline",
    "queues",
    "everyday",
    "distant",
    "transactions",
    "batches",
    "scenarios",
    "idle",
)

_CONCURRENT_SECTIONS = ("scenarios", "idle")  # both mostly wait
_PEERS_REPORT = "peers.md"


def main() -> int:
    """Measure the chosen sections, and write the page if they are complete. Return 1 if anything failed."""
    options = _options()
    page_folder = ROOT / ("build/bench-smoke" if options.smoke else "bench")
    run_folder = ROOT / ("build/bench-smoke/run" if options.smoke else "build/bench")
    is_whole_page = set(options.sections) >= set(SECTIONS)
    if not is_whole_page:
        run_folder /= "parts"  # out of reach of --resume, because a part may have fewer contenders or rounds
    try:
        if options.render:
            results = records.load(page_folder / "results")
            _write_page(page_folder, results)
        else:
            results = _measure(options, run_folder)
            if results.keys() >= set(SECTIONS):
                publish(results, run_folder, page_folder)
            elif (
                len(results) == 1
                and results.keys() <= page.MEASURED_APART.keys()
                and not (options.smoke or is_whole_page)
            ):
                [(name, record)] = results.items()
                record.save(page_folder / "results", name)
                _write_page(page_folder, records.load(page_folder / "results"))
            else:
                print(f"\n{page.render_part(results)}\n\nThe raw results are in {run_folder}.")
    except page.MixedResults as error:
        print(f"The page was not written: {error}.", file=sys.stderr)
        return 1
    failures = [f"{name}: it has no result" for name in options.sections if name not in results]
    failures += [
        f"{name}: {failure}"
        for name, record in results.items()
        for failure in checks.section_failures(name, record.data)
    ]
    if failures:
        print("\nThe benchmark FAILED:", *failures, sep="\n  ", file=sys.stderr)
        if is_whole_page:
            print("Add --resume to measure only those sections again.", file=sys.stderr)
    elif results.keys() >= set(SECTIONS) and not options.smoke:
        _print_readme_changes(results)
    return int(bool(failures))


def publish(results: Mapping[str, Record], run_folder: Path, page_folder: Path) -> None:
    """Write the page, and replace all of its raw results with these."""
    _write_page(page_folder, results)
    results_folder = page_folder / "results"
    results_folder.mkdir(exist_ok=True)
    for name, record in results.items():
        record.without_details().save(results_folder, name)
    shutil.copy(run_folder / _PEERS_REPORT, results_folder)


def _write_page(folder: Path, results: Mapping[str, Record]) -> None:
    text = page.render(results)
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "README.md").write_text(text, "utf-8")
    print(f"Wrote {folder / 'README.md'}.")


def _print_readme_changes(results: Mapping[str, Record]) -> None:
    if lines := readme.outdated(ROOT, results):
        print(f"\nUpdate these figures in {' and '.join(readme.FRONT_PAGES)}:", *lines, sep="\n")


def _measure(options: argparse.Namespace, run_folder: Path) -> dict[str, Record]:
    """Run each section and save its raw result at once. Return the results of those that ran to their end."""
    run_folder.mkdir(parents=True, exist_ok=True)
    results = _reusable_results(options.sections, run_folder) if options.resume else {}

    def measure(name: str) -> None:
        print(f"{name} ...", flush=True)
        commit, started_at = records.commit(), time.monotonic()
        try:
            data = _section(name, options, run_folder)()
        except (checks.RunFailed, NotInstalled, CommandError) as error:
            print(f"{name} failed: {error}", file=sys.stderr, flush=True)
        except Exception:  # a bug in one section must not stop the others
            print(f"{name} failed: {traceback.format_exc()}", file=sys.stderr, flush=True)
        else:
            took_s = round(time.monotonic() - started_at)
            results[name] = Record(commit, records.machine(), options.smoke, took_s, data)
            results[name].save(run_folder, name)
            print(f"{name} took {took_s} s", flush=True)

    pending = [name for name in options.sections if name not in results]
    concurrent = _CONCURRENT_SECTIONS if set(pending).issuperset(_CONCURRENT_SECTIONS) else ()
    for name in pending:
        if name not in concurrent:
            measure(name)
    if concurrent:
        with ThreadPoolExecutor() as pool:
            background = pool.submit(measure, concurrent[0])
            measure(concurrent[1])
            background.result()
    return results


def _reusable_results(sections: Sequence[str], run_folder: Path) -> dict[str, Record]:
    """Return the saved results that come from this commit and machine, and that passed their checks."""
    source = records.commit(), records.machine()
    return {
        name: record
        for name, record in records.load(run_folder).items()
        if name in sections
        and (record.commit, record.machine) == source
        and not checks.section_failures(name, record.data)
    }


def _section(name: str, options: argparse.Namespace, run_folder: Path) -> Callable[[], Raw]:
    baseline_plan = measuring.SMOKE if options.smoke else measuring.Plan()
    scaling_plan = scaling.SMOKE if options.smoke else scaling.Plan()
    distant_plan = distant.SMOKE if options.smoke else distant.Plan()
    comparison = comparing.ComparisonOptions()
    # These two are smaller than their defaults, to keep the whole page short.
    transactions_plan = transactions.Plan(transactions=1_500)
    idle_plan = idle.Plan() if options.sections == ["idle"] else idle.Plan(seconds=120)
    if options.smoke:
        comparison = comparing.ComparisonOptions(jobs=1_000, rounds=1)
        transactions_plan, idle_plan = transactions.SMOKE, idle.SMOKE
    return {
        "baseline": lambda: runtime.run(lambda: measuring.compare(baseline_plan)),
        "crowd": lambda: crowd.measure_current(crowd.SMOKE if options.smoke else crowd.Plan()),
        "scenarios": lambda: scenarios.measure(scenarios.SMOKE if options.smoke else scenarios.Plan()),
        "scaling": lambda: runtime.run(lambda: scaling.compare(scaling_plan)),
        "queues": lambda: runtime.run(
            lambda: comparing.compare(comparison, "make bench", run_folder / _PEERS_REPORT, is_appendix=True)
        ),
        "everyday": lambda: runtime.run(lambda: everyday.compare(_everyday_plan(options))),
        "distant": lambda: runtime.run(lambda: distant.compare(distant_plan)),
        "transactions": lambda: runtime.run(lambda: transactions.compare(transactions_plan)),
        "batches": lambda: runtime.run(
            lambda: batches.compare(batches.SMOKE if options.smoke else batches.Plan())
        ),
        "idle": lambda: runtime.run(lambda: idle.compare(idle_plan)),
    }[name]


def _everyday_plan(options: argparse.Namespace) -> everyday.Plan:
    plan = everyday.SMOKE if options.smoke else everyday.Plan()
    contenders = [one for one in CONTENDERS if not options.only or one.key in options.only]
    return dataclasses.replace(plan, contenders=contenders, rounds=options.rounds or plan.rounds)


def _options() -> argparse.Namespace:
    parser = argparse.ArgumentParser("python -m bench", description=__doc__)
    parser.add_argument(
        "sections",
        nargs="*",
        metavar="SECTION",
        help=f"any of {', '.join(SECTIONS)}; all by default",
    )
    parser.add_argument("--smoke", action="store_true", help="run briefly and write to build/bench-smoke")
    parser.add_argument("--render", action="store_true", help="only write the page from the saved results")
    parser.add_argument(
        "--resume", action="store_true", help="keep the good sections of this commit's last run"
    )
    keys = [contender.key for contender in CONTENDERS]
    group = parser.add_argument_group("options for the everyday section alone")
    group.add_argument("--only", nargs="+", choices=keys, metavar="NAME", help=f"any of {', '.join(keys)}")
    group.add_argument("--rounds", type=int, help="runs of each contender")
    options = parser.parse_args()
    if (options.only or options.rounds is not None) and options.sections != ["everyday"]:
        parser.error("--only and --rounds must follow the section everyday, and no other")
    if options.rounds is not None and options.rounds < 1:
        parser.error(f"--rounds must be at least 1, not {options.rounds}")
    if unknown_sections := [name for name in options.sections if name not in SECTIONS]:
        parser.error(f"a section must be one of {', '.join(SECTIONS)}, not {unknown_sections[0]}")
    if options.render and options.sections:
        parser.error("--render measures nothing, so it takes no sections")
    if options.resume and (options.sections or options.render):
        parser.error("--resume completes the whole page, so it takes no sections and no --render")
    if not options.sections and not options.render:
        options.sections = list(SECTIONS)
    return options


if __name__ == "__main__":
    sys.exit(main())
