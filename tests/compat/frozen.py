"""Access to the frozen releases."""

import subprocess
from pathlib import Path

ROOT = Path(__file__).parents[2]
FOLDER = Path(__file__).with_name("releases")
RELEASES = sorted(path.name for path in FOLDER.iterdir() if path.is_dir())

PREVIOUS_COMMIT, PREVIOUS_VERSION = "3a2e30e3", "0.5.0"
"""The latest release: the only one that the working tree must be able to run beside."""

SEAL = "COMMIT"
"""The file that names a release's commit. Once it is committed, the files beside it must never change."""


def interface(release, probe):
    """Return the lines that a probe recorded for a release. There are none if the probe was added later."""
    file = FOLDER / release / "interface" / f"{probe}.txt"
    return file.read_text("utf-8").splitlines() if file.exists() else []


def missing(offered, *probes):
    """Return the lines that these probes recorded for any release and that are not among ``offered``."""
    offered = set(offered)
    return [
        f"{release}: {line}"
        for release in RELEASES
        for probe in probes
        for line in interface(release, probe)
        if line not in offered
    ]


def git(*words, cwd=ROOT):
    return subprocess.run(["git", *words], cwd=cwd, capture_output=True, text=True, check=True).stdout.strip()


def changed_since_sealed(repository=ROOT):
    """Return the frozen files that were edited or deleted after their release was sealed, committed or not."""
    seals = f"{FOLDER.relative_to(ROOT)}/*/{SEAL}"
    names = ("--name-only", "--no-renames")
    log = git("log", "--diff-filter=A", "--format=:%H", *names, "--", seals, cwd=repository)
    changed = set()
    for commit, *added in map(str.split, log.split(":")[1:]):
        folders = [seal.removesuffix(SEAL) for seal in added]
        changed.update(git("diff", "--diff-filter=a", *names, commit, "--", *folders, cwd=repository).split())
    return sorted(changed)
