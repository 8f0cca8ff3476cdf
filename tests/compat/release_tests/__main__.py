"""Unpack a release's tests, replace its emq with the working tree's, and report the failures that are new."""

import argparse
import ast
import json
import os
import pkgutil
import re
import shutil
import subprocess
import sys
import tempfile
from collections import Counter
from contextlib import suppress
from functools import cache
from pathlib import Path

import pytest

import emq
from tests.compat.frozen import PREVIOUS_COMMIT, ROOT, git
from tests.compat.probes.python_api import MODULES, NAMES
from tests.compat.release_tests.conflicts import reason_for
from tests.compat.release_tests.selection import RELEASED, Api, adapt

ONLY_VALKEY = "not (redis7 or fakeredis or cluster)"
DJANGO_PROJECT = "tests/emq/django/project"  # another test runs its tests in a process of their own


def main():
    parser = argparse.ArgumentParser(
        prog="make test-release", usage="%(prog)s [REF=<commit>] [ARGS=<pytest options>]"
    )
    parser.add_argument("--ref", default=PREVIOUS_COMMIT)
    given, options = parser.parse_known_args()
    try:
        commit = git("rev-parse", "--verify", f"{given.ref}^{{commit}}")
    except subprocess.CalledProcessError:
        sys.exit(f"REF must be a commit in this clone's history, but it is {given.ref!r}.")
    with tempfile.TemporaryDirectory(prefix="emq-release-") as folder:
        failed = check(commit[:7], Path(folder), prepare(commit, Path(folder)), options)
    if failed:
        sys.exit("\n  ".join([f"These tests of {commit[:7]} fail, and are not known conflicts:", *failed]))
    print("No new failures.")


def prepare(commit, folder):
    """Fill ``folder`` with the release's adapted tests and the current emq. Return the test files to run."""
    git("archive", f"--output={folder / 'release.zip'}", commit)
    shutil.unpack_archive(folder / "release.zip", folder)
    names = {*exported(folder / "emq/__init__.py"), *emq.__all__}
    names.update(*(listed for module, listed in NAMES.items() if module.startswith("emq.")))
    api = Api(frozenset(MODULES), frozenset(names), locate)
    (folder / "emq").rename(folder / RELEASED)
    (folder / "lua").rename(folder / RELEASED / "lua")
    shutil.rmtree(folder / "codemojex")
    for name in ("emq", "lua"):
        shutil.copytree(ROOT / name, folder / name)

    files, kept_count, removed_count = [], 0, 0
    for path in sorted([*folder.glob("tests/*.py"), *folder.glob("tests/emq/**/*.py")]):
        source, kept, removed = adapt(path.read_text("utf-8"), api)
        path.write_text(source, "utf-8")
        if path.is_relative_to(folder / "tests/emq"):
            kept_count, removed_count = kept_count + len(kept), removed_count + len(removed)
            if kept and not path.is_relative_to(folder / DJANGO_PROJECT):
                files.append(str(path.relative_to(folder)))
    print(
        f"{commit[:7]}: {kept_count} test functions use only the public API; {removed_count} do not.",
        flush=True,
    )
    return files


def exported(path):
    """Return the ``__all__`` of a module, without importing it."""
    for statement in ast.parse(path.read_text("utf-8")).body:
        match statement:
            case ast.Assign([ast.Name("__all__")], names):
                return ast.literal_eval(names)
    return []


@cache
def locate(module, name):
    """Return ``module`` if it still has this name, or else the module of emq that it has moved to, if that is clear."""
    with suppress(ImportError, AttributeError):
        pkgutil.resolve_name(f"{module}.{name}")
        return module
    definition = re.compile(rf"^(class |(async )?def )?{name}\b *[(:=]", re.MULTILINE)
    found = [path for path in ROOT.glob("emq/**/*.py") if definition.search(path.read_text("utf-8"))]
    found = [path for path in found if module.endswith(f".{path.stem}")] or found
    return ".".join(found[0].relative_to(ROOT).with_suffix("").parts) if len(found) == 1 else None


def check(release, folder, files, options):
    """Run the tests, print the known conflicts among the failures, and return the other failures."""
    # Some known conflicts wait forever, hence the short timeout.
    failed = run_pytest(folder, "-n", "2", "--timeout=30", "--tb=no", *options, *files)
    for reason, count in Counter(filter(None, (reason_for(release, test) for test in failed))).items():
        print(f"Known conflict ({count} failed): {reason}")
    if unexplained := {test.partition("[")[0] for test in failed if not reason_for(release, test)}:
        print("Repeating the other failures one at a time, because some tests depend on timing.", flush=True)
        failed = run_pytest(folder, "--tb=short", *sorted(unexplained))
    return [test for test in failed if not reason_for(release, test)]


def run_pytest(folder, *arguments):
    """Return the ids of the tests that failed, and of the files that could not be imported."""
    command = [sys.executable, "-m", "pytest", "-q", "-rN", "-p", "no:codemojex", "-k", ONLY_VALKEY]
    command += ["--cache-clear", "--continue-on-collection-errors", *arguments]
    environment = os.environ | {"PYTHONPATH": str(folder)}
    code = subprocess.run(command, cwd=folder, env=environment, check=False).returncode
    if code == pytest.ExitCode.OK:
        return []
    if code != pytest.ExitCode.TESTS_FAILED:
        sys.exit(f"pytest could not run the tests; it exited with {code}.")
    return sorted(json.loads((folder / ".pytest_cache/v/cache/lastfailed").read_text("utf-8")))


if __name__ == "__main__":
    main()
