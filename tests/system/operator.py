"""A client for a process's /ready, /live and /metrics endpoints."""

from __future__ import annotations

import json
import re
from dataclasses import dataclass
from typing import Any

import httpx
from prometheus_client.parser import text_string_to_metric_families

from tests.support.waiting import until
from tests.system.deployment import Deployment, Program

_ADDRESS = re.compile(r"\baddress=(\S+) .*\bevent_key=ops\.listening")


@dataclass(frozen=True)
class ReadyResponse:
    """A response from /ready."""

    status: int
    body: dict[str, Any]

    def of(self, part: str) -> tuple[bool, str]:
        """Return whether a part is ready, and its state."""
        status_of_part = self.body["parts"].get(part, {})
        return status_of_part.get("ready", False), status_of_part.get("state", "")

    def reason(self, part: str) -> str:
        return str(self.body["parts"].get(part, {}).get("reason", ""))


@dataclass(frozen=True)
class OpsClient:
    """A client for the monitoring endpoints of one process."""

    url: str
    http: httpx.AsyncClient

    async def get(self, path: str) -> httpx.Response:
        return await self.http.get(f"{self.url}{path}")

    async def ready(self) -> ReadyResponse:
        reply = await self.get("/ready")
        return ReadyResponse(reply.status_code, json.loads(reply.text))

    async def metrics(self) -> dict[str, float]:
        """Return every metric sample, keyed as ``name{a,b}`` with the label values sorted by label name."""
        reply = await self.get("/metrics")
        assert reply.status_code == 200, reply.text
        return {
            sample.name + _label_suffix(sample.labels): sample.value
            for family in text_string_to_metric_families(reply.text)
            for sample in family.samples
        }

    async def waits_for(self, status: int, part: str, state: str, within_s: float = 90.0) -> ReadyResponse:
        """Wait until /ready returns ``status`` and reports ``part`` in ``state``."""
        answer = await self.ready()

        async def matches() -> bool:
            nonlocal answer
            answer = await self.ready()
            return answer.status == status and answer.of(part)[1] == state

        try:
            await until(matches, f"{part} is {state!r} and /ready answers {status}", within_s=within_s)
        except AssertionError as error:
            raise AssertionError(f"{error}: {answer}") from None
        return answer


async def operator(deployment: Deployment, process: Program) -> OpsClient:
    """Wait until ``process`` listens, and return a client for it. It needs ``OPS_LISTEN=127.0.0.1:0``."""

    async def listens() -> bool:
        assert process.code is None, process.output
        return _ADDRESS.search(process.output) is not None

    await until(listens, f"{process.name} serves its monitoring endpoints")
    found = _ADDRESS.search(process.output)
    assert found is not None
    return OpsClient(found[1], deployment.http)


def _label_suffix(labels: dict[str, str]) -> str:
    return f"{{{','.join(labels[name] for name in sorted(labels))}}}" if labels else ""
