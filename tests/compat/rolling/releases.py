"""The two releases of a rolling upgrade. ``make previous-release`` runs this module to unpack the older one."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from importlib.metadata import distributions
from pathlib import Path

from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

import emq
from tests.compat.frozen import ROOT, git

PREVIOUS_COMMIT, PREVIOUS_VERSION = "71dd5f3e", "0.2.0"
"""The release that the working tree must be able to run beside."""


@dataclass(frozen=True)
class Release:
    """A source tree that runs on the current interpreter."""

    name: str
    version: str
    root: Path


NEW = Release("new", emq.__version__, ROOT.resolve())
OLD = Release("old", PREVIOUS_VERSION, NEW.root / "build" / "previous-release" / PREVIOUS_COMMIT)


def has_history() -> bool:
    """Return whether git has the previous release. A shallow clone or a source archive does not."""
    try:
        git("cat-file", "-e", f"{PREVIOUS_COMMIT}^{{commit}}")
    except (subprocess.CalledProcessError, FileNotFoundError):
        return False
    return True


def unavailable() -> str | None:
    """Return why the previous release cannot run, or None if it can."""
    if OLD.root.is_dir() and not _missing_pins():
        return None
    if not has_history():
        return f"release {PREVIOUS_COMMIT} is not in the git history; use a full clone"
    return f"release {PREVIOUS_COMMIT} is not prepared; run `make previous-release`"


def prepare() -> None:
    """Unpack the previous release, and install into its folder the dependencies that this environment lacks."""
    if not OLD.root.is_dir():
        OLD.root.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=OLD.root.parent) as folder:
            archive, tree = Path(folder, "release.zip"), Path(folder, "tree")
            git("archive", f"--output={archive}", PREVIOUS_COMMIT, "--", ".", ":!tests", ":!docs")
            shutil.unpack_archive(archive, tree)
            os.rename(tree, OLD.root)  # an interrupted run leaves no partial tree
    if pins := _missing_pins():
        pip = [sys.executable, "-m", "pip", "install", "--disable-pip-version-check", "-q", "--no-deps"]
        subprocess.run([*pip, "--target", OLD.root, *pins], check=True)


def _missing_pins() -> list[str]:
    installed = {canonicalize_name(each.name) for each in distributions(path=[str(OLD.root), *sys.path])}
    lines = (OLD.root / "requirements.txt").read_text("utf-8").splitlines()
    pins = [Requirement(line) for line in lines if line.strip() and not line.lstrip().startswith("#")]
    return [
        f"{pin.name}{pin.specifier}"
        for pin in pins
        if canonicalize_name(pin.name) not in installed and (pin.marker is None or pin.marker.evaluate())
    ]


if __name__ == "__main__":
    if has_history():
        prepare()
    elif reason := unavailable():
        print(f"The rolling upgrade tests cannot run: {reason}.", file=sys.stderr)
