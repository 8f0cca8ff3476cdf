"""Access to the frozen releases."""

import re
from pathlib import Path

from tests.support.releases import ROOT, git

FOLDER = Path(__file__).with_name("releases")

BUTTONS = FOLDER / "buttons.txt"
"""The append-only list of buttons and their effects. A line is under ``[release probe]`` of the first that had it."""

SEAL = "COMMIT"
"""The file that names a release's commit. Once it is committed, the files beside it must never change."""


def _read_sections(file):
    sections = {}
    for line in file.read_text("utf-8").splitlines():
        if heading := re.fullmatch(r"\[(\w+) (\w+)]", line):
            section = sections.setdefault(heading.groups(), [])
        else:
            section.append(line)
    return sections


_SECTIONS = _read_sections(BUTTONS)

RELEASES = list(dict.fromkeys(release for release, _ in _SECTIONS))
"""The frozen releases, oldest first."""


def added_by(release, probe):
    """Return the lines that a probe recorded for a release and for no earlier one."""
    return _SECTIONS.get((release, probe), [])


def recorded(probe):
    """Return the lines that a probe recorded for any release."""
    return [line for release in RELEASES for line in added_by(release, probe)]


def append_buttons(release, lines_by_probe, file=BUTTONS):
    """Add a release to the list, with the lines that are new."""
    known = {(probe, line) for (_, probe), lines in _read_sections(file).items() for line in lines}
    added = []
    for probe, lines in sorted(lines_by_probe.items()):
        added += [f"[{release} {probe}]", *(line for line in lines if (probe, line) not in known)]
    with file.open("a", encoding="utf-8") as output:
        output.writelines(f"{line}\n" for line in added)


def missing(offered, *probes):
    """Return the lines that these probes recorded for any release and that are not among ``offered``."""
    offered = set(offered)
    return [
        f"{release}: {line}"
        for release in RELEASES
        for probe in probes
        for line in added_by(release, probe)
        if line not in offered
    ]


def changed_since_sealed(repository=ROOT):
    """Return the frozen files that were edited or deleted after their release was sealed, committed or not."""
    seals = f"{FOLDER.relative_to(ROOT)}/*/{SEAL}"
    names = ("--name-only", "--no-renames")
    log = git("log", "--diff-filter=A", "--format=:%H", *names, "--", seals, cwd=repository)
    changed = set()
    for commit, *added in map(str.split, log.split(":")[1:]):
        folders = [seal.removesuffix(SEAL) for seal in added]
        # Some releases were sealed with lists of names and with programs, which are not stored data.
        folders += [f":!{folder}{name}/" for folder in folders for name in ("interface", "programs")]
        changed.update(git("diff", "--diff-filter=a", *names, commit, "--", *folders, cwd=repository).split())
    return sorted(changed)


def buttons_have_only_grown(repository=ROOT):
    """Return whether the list begins with each of its committed versions."""
    path = BUTTONS.relative_to(ROOT)
    current = (repository / path).read_text("utf-8")
    commits = git("log", "--diff-filter=AM", "--format=%H", "--", path, cwd=repository).split()
    return all(
        current.startswith(git("show", f"{commit}:{path}", cwd=repository) + "\n") for commit in commits
    )
