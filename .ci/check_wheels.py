"""Check that pinned requirements install without a compiler, and include every indirect dependency.

    python .ci/check_wheels.py requirements.txt --python 3.11 3.15

uv resolves each file for each Python and platform, so neither needs to be present.
"""

from __future__ import annotations

import argparse
import itertools
import os
import subprocess
import sys

PLATFORMS = ("x86_64-manylinux_2_28", "aarch64-manylinux_2_28", "aarch64-apple-darwin")
OLDEST_MACOS = "13.0"


def main() -> None:
    """Print each problem, and exit with status 1 if there is one."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("files", nargs="+")
    parser.add_argument("--python", nargs="+", required=True, metavar="VERSION")
    options = parser.parse_args()

    problems = [
        f"{file}, Python {python}, {platform}: {problem}"
        for file, python, platform in itertools.product(options.files, options.python, PLATFORMS)
        if (problem := find_problem(file, python, platform))
    ]
    if problems:
        sys.exit("\n".join(problems))
    print(f"The pins have wheels for Python {', '.join(options.python)} on {', '.join(PLATFORMS)}.")


def find_problem(file: str, python: str, platform: str) -> str | None:
    """Return why a file's pins are not enough for this Python and platform, or None."""
    target = (file, f"--python-version={python}", f"--python-platform={platform}")
    try:
        unpinned = resolve(*target) - resolve(*target, "--no-deps")
    except subprocess.CalledProcessError as error:
        return str(error.stderr).strip()
    return f"not pinned: {', '.join(sorted(unpinned))}" if unpinned else None


def resolve(*arguments: str) -> set[str]:
    """Return the wheels that uv would install."""
    command = [sys.executable, "-m", "uv", "pip", "compile", "--python", sys.executable]
    command += ["--only-binary=:all:", "--no-header", "--no-annotate", *arguments]
    environment = os.environ | {"MACOSX_DEPLOYMENT_TARGET": OLDEST_MACOS}
    done = subprocess.run(command, env=environment, capture_output=True, text=True, check=True)
    return set(done.stdout.splitlines())


if __name__ == "__main__":
    main()
