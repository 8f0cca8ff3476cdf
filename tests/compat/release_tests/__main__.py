"""Run each part in a temporary folder, and exit with the failures that are new."""

import argparse
import subprocess
import sys
import tempfile
from pathlib import Path

from tests.compat.release_tests import flask_application, game_flows, queue_tests
from tests.support.releases import PREVIOUS_COMMIT, git


def main():
    parser = argparse.ArgumentParser(
        prog="make test-release",
        usage='%(prog)s [REF=<commit>] [ARGS="[--only flask|flows|emq] <pytest options>"]',
    )
    parser.add_argument("--ref", default=PREVIOUS_COMMIT)
    parser.add_argument("--only", choices=["flask", "flows", "emq"])
    given, options = parser.parse_known_args()
    try:
        release = git("rev-parse", "--verify", f"{given.ref}^{{commit}}")[:7]
    except subprocess.CalledProcessError:
        sys.exit(f"REF must be a commit in this clone's history, but it is {given.ref!r}.")
    parts = {
        "flask": flask_application.check,
        "flows": lambda folder: game_flows.check(release, folder, options),
        "emq": lambda folder: queue_tests.check(release, folder, options),
    }
    # Outdated lines are listed only for the previous release's flows, and pytest options rarely suit two parts.
    default = parts if PREVIOUS_COMMIT.startswith(release) and not options else ["emq"]
    failures = []
    for name in [given.only] if given.only else default:
        with tempfile.TemporaryDirectory(prefix="emq-release-") as folder:
            failures += parts[name](Path(folder))
    if failures:
        sys.exit("\n  ".join(["These failures are not known conflicts:", *failures]))
    print("No new failures.")


if __name__ == "__main__":
    main()
