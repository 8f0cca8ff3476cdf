"""Present the findings of `codemojex doctor`."""

from __future__ import annotations

from collections.abc import Sequence

from codemojex.cli import echo
from codemojex.monitoring.findings import Finding, Level
from emq.monitoring.display import printable

__all__ = ["Finding", "Level", "blame_full_disk", "print_findings"]


def print_findings(findings: Sequence[Finding]) -> bool:
    """Print the findings and return True if every check passed or has only a note."""
    labels = {Level.OK: "ok    ", Level.NOTE: "note  ", Level.FAILED: "FAILED"}
    for finding in findings:
        echo(f"{labels[finding.level]} {finding.what}: {printable(finding.seen)}")
        if finding.cure:
            echo(f"         {finding.cure}")
    return all(finding.level is not Level.FAILED for finding in findings)


def blame_full_disk(findings: Sequence[Finding]) -> list[Finding]:
    """If the disk is full, replace the failures that this causes with notes, because their own fixes would mislead."""
    if not any(finding.what == "disk" and finding.level is Level.FAILED for finding in findings):
        return list(findings)
    from codemojex.monitoring.checks.table import CHECKS  # slow to load, and `doctor` prints a line first

    effects = {name for name, check in CHECKS.items() if "disk" in check.causes}
    return [
        Finding(finding.what, Level.NOTE, "not working while the disk is full")
        if finding.level is Level.FAILED and finding.what in effects
        else finding
        for finding in findings
    ]
