"""Run one consumer's share of the table of checks."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from functools import partial
from typing import Any

from codemojex.monitoring.checks.sources import Needs, Source
from codemojex.monitoring.checks.table import Consumer, checks_of
from codemojex.monitoring.checks.target import Target
from codemojex.monitoring.findings import Finding, Level
from codemojex.monitoring.probe import Probe, explain_error


class Checker:
    """Reads each source once for all of its checks. A source that hangs does not hold up the others.

    Args:
        timeout_s: how long `run` waits. A slower source continues, and a later call uses its result.
    """

    def __init__(self, consumer: Consumer, target: Target, timeout_s: float | None = None) -> None:
        self.target = target
        self._plan = checks_of(consumer)
        self.probes: dict[Source[Any], Probe[Any]] = {
            source: Probe(partial(source.read, target), explain_error, timeout_s)
            for check in self._plan.values()
            for source in check.sources or ()
        }

    async def run(self, needs: Needs | None = None) -> list[Finding]:
        """Run all checks, or only those with exactly these needs, and return their findings in the table's order."""
        probes = {source: probe for source, probe in self.probes.items() if needs in (None, source.needs)}
        await asyncio.gather(*(probe.refresh() for probe in probes.values()))
        found: dict[str, list[Finding]] = {}
        for source, probe in probes.items():
            findings = source.judge(self.target, probe)
            for name in {each.what for each in findings} & self._plan.keys():
                named = [each for each in findings if each.what == name]
                if name not in found or named[0].is_problem:
                    found[name], self.target.latest[name] = named, named[0]
        return [
            replace(each, level=Level.NOTE) if check.is_note and each.is_problem else each
            for name, check in self._plan.items()
            for each in found.get(name, ())
        ]

    async def aclose(self) -> None:
        """Cancel the running checks."""
        await asyncio.gather(*(probe.close() for probe in self.probes.values()))
