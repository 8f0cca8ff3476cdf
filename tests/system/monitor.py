"""Observe a deployment as an operator does, through the console and `doctor`."""

from __future__ import annotations

import asyncio
import json
import re
from dataclasses import dataclass
from typing import Any

from tests.support.forks import Program
from tests.support.waiting import until
from tests.system.deployment import Deployment


def start_role(deployment: Deployment, role: str) -> Program:
    """Start a process that has only this role."""
    return deployment.start(role, *(["--no-notifier"] if role == "bot" else []))


@dataclass(frozen=True)
class Monitor:
    """A deployment and the address of its console."""

    deployment: Deployment
    url: str

    @classmethod
    async def start(cls, deployment: Deployment) -> Monitor:
        console = deployment.start("console", "--listen", "0", "--json")
        address = re.compile(r'"url": ?"([^"]+)"')

        async def listens() -> bool:
            assert console.code is None, console.output
            return bool(address.search(console.output))

        await until(listens, "the console listens")
        return cls(deployment, address.findall(console.output)[0])

    async def page(self) -> str:
        return (await self.deployment.http.get(self.url)).text

    async def is_green(self) -> bool:
        return 'class="note calm"' in await self.page()

    async def is_red(self, role: str) -> bool:
        return f'class="note bad">The {role} ' in await self.page()

    async def doctor(self, *options: str) -> tuple[list[str], dict[str, Any]]:
        """Run `doctor --json`, check its exit code, and return the names of the failed checks and the roles."""
        process = self.deployment.start("doctor", "--json", *options)
        code = await asyncio.to_thread(process.wait)
        report, _ = json.JSONDecoder().raw_decode(process.output, process.output.index("{"))
        failed = [finding["what"] for finding in report["findings"] if finding["level"] == "failed"]
        assert (code, report["ok"]) == ((1, False) if failed else (0, True))
        return failed, report["roles"]
