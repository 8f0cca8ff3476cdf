"""Add a release to the compatibility tests: ``make freeze-release REF=<commit>``.

The commit is unpacked and installed in a temporary folder. Its own code then describes its buttons and writes sample
data, so changes in the working tree cannot leak into the result.

The result goes to `tests/compat/releases/`. `buttons.txt` has a line for each button and each of its effects, under the
first release that had it. `<commit>/data/` has the release's queue keys, outbox rows and saved games. If the release
changed a table, it also has the game's databases and their backups; otherwise its `backups/` has the backups that the
release made of the last frozen database. A test compares these files with the git history: `buttons.txt` may only grow
at its end, and no other file may change.
"""

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from tests.compat.data.record import record as record_data
from tests.compat.frozen import FOLDER, SEAL, append_buttons
from tests.support.releases import git


def main():
    parser = argparse.ArgumentParser(prog="make freeze-release", usage="%(prog)s REF=<commit>")
    parser.add_argument("ref", metavar="REF")
    ref = parser.parse_args().ref
    try:
        commit = git("rev-parse", "--verify", f"{ref}^{{commit}}")
    except subprocess.CalledProcessError:
        sys.exit(f"REF must be a commit of this repository, but it is {ref!r}.")
    target = FOLDER / commit[:7]
    if target.exists():
        sys.exit(f"{target.name} is already frozen. A frozen release never changes.")

    # These would override the release's own code, and the variables of its Makefile.
    for name in ("PYTHONPATH", "MAKEFLAGS"):
        os.environ.pop(name, None)
    with tempfile.TemporaryDirectory() as temporary:
        source, result = Path(temporary, "source"), Path(temporary, "result")
        python = install(commit, source)
        record_data(python, source, result / "data")
        buttons = record_buttons(python, Path(temporary, "buttons"))
        (result / SEAL).write_text(f"{commit}\n")
        shutil.move(result, target)
    append_buttons(target.name, buttons)
    print(f"Added {target.name} to {os.path.relpath(FOLDER)}. Commit that folder.")


def install(commit, source):
    """Unpack a commit, install it with its own pinned dependencies, and return its interpreter."""
    archive = source.with_suffix(".zip")
    git("archive", f"--output={archive}", commit)
    shutil.unpack_archive(archive, source)
    subprocess.run(["make", f"PYTHON={sys.executable}", ".venv/tests"], cwd=source, check=True)
    return source / ".venv/bin/python"


def record_buttons(python, target):
    """Run the probes on a release, and return the lines of each."""
    target.mkdir(parents=True)
    with tempfile.TemporaryDirectory() as folder:  # outside this checkout and its pytest configuration
        shutil.copytree(Path(__file__).with_name("probes"), Path(folder, "probes"))
        plugin = ["-p", "no:codemojex", "-p", "codemojex.testing.plugin"]
        asyncio = ["-o", "asyncio_mode=auto", "-o", "asyncio_default_fixture_loop_scope=function"]
        subprocess.run(
            [python, "-m", "pytest", "-q", *plugin, *asyncio, "probes/record.py"],
            cwd=folder,
            env=os.environ | {"RECORD_TO": str(target)},
            check=True,
        )
    return {file.stem: file.read_text("utf-8").splitlines() for file in target.iterdir()}


if __name__ == "__main__":
    main()
