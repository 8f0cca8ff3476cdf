"""Runs the Flask application in shop/, unchanged, on the working tree and on earlier releases.

The earlier releases show that its tests ask only for what a release did. Never edit it to suit the working tree.
"""

import shutil
from pathlib import Path

from tests.compat.release_tests.running import run_pytest
from tests.support import releases

# Exactly these tests fail on each release; docs/reference/releases.md says why. None may fail on the working tree.
KNOWN_FAILURES = {"0.4.0": {"test_a_jobs_span_is_named_after_its_task"}}
_OPTIONS = (
    "-p",
    "emq.testing",
    "-p",
    "no:django",
    "-o",
    "asyncio_default_fixture_loop_scope=function",
    "--timeout=200",
)


def check(folder):
    """Return a description of each unexpected result."""
    shutil.copytree(Path(__file__).with_name("shop"), folder, dirs_exist_ok=True)
    problems = []
    for release in (releases.VERSION_0_4, releases.OLD, releases.NEW):
        expected = set()
        if release is not releases.NEW:
            releases.prepare(release)
            expected = KNOWN_FAILURES.get(release.version, set())
        print(f"The Flask application on {release.version}; known failures: {len(expected)}.", flush=True)
        traceback = "--tb=no" if expected else "--tb=short"
        ids = run_pytest(folder, *_OPTIONS, traceback, "shop_tests.py", source=release.root)
        failed = {id.rpartition("::")[2] for id in ids}
        problems += [f"{test} fails on {release.version}" for test in sorted(failed - expected)]
        problems += [f"{test} must fail on {release.version}" for test in sorted(expected - failed)]
    return problems
