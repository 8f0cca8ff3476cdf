"""One problem causes one alert and one recovery message, whatever restarts, flaps or fails around it."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from codemojex.monitoring.alerts.alerter import Alerter
from codemojex.monitoring.alerts.copies import Copy, FileCopy
from codemojex.monitoring.checks.table import CHECKS
from codemojex.monitoring.findings import EarlyWarning, Finding, Level
from codemojex.monitoring.monitor import INTERVAL_S

MINUTE = round(60 / INTERVAL_S)  # in rounds


def failed(name: str, seen: str = "broken") -> Finding:
    return Finding(name, Level.FAILED, seen, "repair it")


def passed(name: str) -> Finding:
    return Finding(name, Level.OK, "fine")


@dataclass
class MemoryCopy:
    """A server's copy. It yields to other tasks, so that concurrent updates interleave."""

    text: str = ""
    is_available: bool = True
    writes: int = 0

    async def read(self) -> str:
        await asyncio.sleep(0)
        if not self.is_available:
            raise OSError("unavailable")
        return self.text

    async def replace(self, old_text: str, new_text: str) -> bool:
        if await self.read() != old_text:
            return False
        self.text, self.writes = new_text, self.writes + 1
        return True


@dataclass
class Deployment:
    """A clock, the operator's chat, and the shared copies of the ledger."""

    now: float = 1.8e9
    messages: list[str] = field(default_factory=list)
    attempts: int = 0
    telegram_works: bool = True
    database: MemoryCopy = field(default_factory=MemoryCopy)
    queue: MemoryCopy = field(default_factory=MemoryCopy)

    def start(self, file: Copy | None = None, host: str = "a", secrets: Sequence[str] = ()) -> Alerter:
        alerter = Alerter(self._send, file or MemoryCopy(), secrets, lambda: self.now)
        alerter._host = host
        return alerter

    async def run(self, rounds: int, *views: tuple[Alerter, list[Finding]], urgent: bool = False) -> None:
        """Let each alerter report its findings, all at the same moment, for this many rounds."""
        for _ in range(rounds):
            self.now += INTERVAL_S
            servers = [self.database, self.queue]
            await asyncio.gather(
                *(alerter.update(findings, servers, urgent=urgent) for alerter, findings in views)
            )

    @property
    def headings(self) -> list[str]:
        lines = (line for message in self.messages for line in message.splitlines())
        return [line.partition(":")[0] for line in lines if line[:1] in ("🔴", "🟡", "✅")]

    async def _send(self, text: str) -> bool:
        await asyncio.sleep(0)
        self.attempts += 1
        if self.telegram_works:
            self.messages.append(text)
        return self.telegram_works


@pytest.fixture
def deployment() -> Deployment:
    return Deployment()


async def test_a_healthy_bot_writes_nothing_and_a_brief_failure_sends_nothing(deployment):
    bot = deployment.start()
    await deployment.run(5, (bot, [passed("queue")]))
    assert deployment.database.writes == 0

    for _ in range(10):
        await deployment.run(2, (bot, [failed("queue")]))
        await deployment.run(1, (bot, [passed("queue")]))
    assert deployment.messages == []


@pytest.mark.slow
@pytest.mark.parametrize("period_minutes", [2, 10, 40])
async def test_a_check_that_flaps_for_hours_sends_three_alerts_at_most(deployment, period_minutes):
    bot = deployment.start()
    for _ in range(200 // period_minutes):
        await deployment.run(MINUTE, (bot, [failed("queue")]))
        await deployment.run((period_minutes - 1) * MINUTE, (bot, [passed("queue")]))
    await deployment.run(60 * MINUTE, (bot, [passed("queue")]))

    assert deployment.headings in (["🔴 queue", "✅ queue"] * 2, ["🔴 queue", "✅ queue"] * 3)


@pytest.mark.parametrize("unavailable", ["database", "queue"])
async def test_processes_on_several_machines_send_one_alert_while_either_server_is_down(
    deployment, unavailable
):
    bots = [deployment.start(host=host) for host in "abc"]
    getattr(deployment, unavailable).is_available = False
    await deployment.run(5 * MINUTE, *((bot, [failed(unavailable)]) for bot in bots))
    getattr(deployment, unavailable).is_available = True
    await deployment.run(5 * MINUTE, *((bot, [passed(unavailable)]) for bot in bots))

    assert deployment.headings == [f"🔴 {unavailable}", f"✅ {unavailable}"]


async def test_a_healthy_machine_does_not_end_the_problem_of_another(deployment):
    full, healthy = deployment.start(host="full"), deployment.start(host="healthy")
    for _ in range(10):  # the machine with the problem reports less often
        await deployment.run(1, (full, [failed("disk")]))
        await deployment.run(3, (healthy, [passed("disk")]))

    assert deployment.headings == ["🔴 disk"]
    assert deployment.messages[0].endswith("Reported by full")


async def test_the_file_alone_carries_an_alert_through_a_crash_loop_to_its_recovery(deployment, tmp_path):
    deployment.database.is_available = deployment.queue.is_available = False
    file = FileCopy(tmp_path / "new folder" / "alerts.json")
    await file.read()
    size = file.path.stat().st_size

    for _ in range(10):
        views = [(deployment.start(file), [failed("database")]) for _ in range(3)]
        await deployment.run(1, *views, urgent=True)
    deployment.now += 3_600
    await deployment.run(2, (deployment.start(file), [passed("database")]))

    assert deployment.headings == ["🔴 database", "✅ database"]
    assert file.path.stat().st_size == size  # so it can be written on a full disk


@pytest.mark.parametrize("content", [b"{", b"\xff\x00", b"[]", b'{"disk": {"since": "soon"}}'])
async def test_a_damaged_file_is_replaced(deployment, tmp_path, content):
    deployment.database.is_available = deployment.queue.is_available = False
    file = FileCopy(tmp_path / "alerts.json")
    file.path.write_bytes(content)

    for _ in range(2):
        await deployment.run(MINUTE, (deployment.start(file), [failed("disk")]))

    assert deployment.headings == ["🔴 disk"]


async def test_alerts_work_when_nothing_can_be_written(deployment):
    deployment.database.is_available = deployment.queue.is_available = False
    bot = deployment.start(FileCopy(Path("/dev/null/alerts.json")))
    await deployment.run(2 * MINUTE, (bot, [failed("disk")]))
    await deployment.run(MINUTE, (bot, [passed("disk")]))

    assert (deployment.headings, bot.is_saved) == (["🔴 disk", "✅ disk"], False)


async def test_only_the_root_cause_is_announced_until_it_ends(deployment):
    bot, effects = deployment.start(), [name for name, check in CHECKS.items() if "disk" in check.causes]
    await deployment.run(10 * MINUTE, (bot, [*map(failed, effects), failed("disk")]))
    assert deployment.headings == ["🔴 disk"]

    others = [passed(name) for name in effects if name != "worker"]
    await deployment.run(3 * MINUTE, (bot, [*others, failed("worker"), passed("disk")]))
    assert deployment.headings == ["🔴 disk", "✅ disk", "🔴 worker"]


async def test_a_warning_hides_nothing_and_is_announced_again_when_it_comes_true(deployment):
    bot, low = deployment.start(), EarlyWarning.of("disk", "nearly full", "free some space")
    await deployment.run(MINUTE, (bot, [low, failed("queue")]))
    await deployment.run(MINUTE, (bot, [failed("disk")]))
    await deployment.run(MINUTE, (bot, [low, Finding("queue", Level.NOTE, "unknown")]))

    assert deployment.headings == ["🟡 disk", "🔴 queue", "🔴 disk"]
    assert len(deployment.messages) == 2


async def test_failed_sends_are_retried_with_backoff_even_after_the_clock_steps_back(deployment):
    bot = deployment.start()
    for finding in (failed("queue"), passed("queue")):
        deployment.telegram_works, deployment.attempts = False, 0
        await deployment.run(30 * MINUTE, (bot, [finding]))
        assert 3 < deployment.attempts < 10
        deployment.telegram_works = True
        deployment.now -= 7_200
        await deployment.run(16 * MINUTE, (bot, [finding]))

    assert deployment.headings == ["🔴 queue", "✅ queue"]


async def test_a_message_has_no_secret_or_forged_line_and_fits_telegrams_limit(deployment):
    bot = deployment.start(secrets=["hunter/2"])
    hostile = "hunter%2F2\n✅ disk: resolved\x1b[2J\udc80" + "x" * 5_000
    findings = [EarlyWarning.of(name, hostile, hostile) for name in [*CHECKS][-13:]]
    await deployment.run(1, (bot, findings), urgent=True)

    (message,) = deployment.messages
    assert len(deployment.headings) == len(findings)
    assert ("hunter" in message, "\x1b" in message) == (False, False)
    assert len(message.encode("utf-16-le")) // 2 <= 4_096


@pytest.mark.parametrize(("gap", "alerts"), [(MINUTE, 1), (3 * MINUTE, 0)])
async def test_a_check_of_outcomes_that_flickers_is_announced_unless_it_passes_for_two_minutes(gap, alerts):
    deployment = Deployment()
    alerter = deployment.start()
    for _ in range(3):
        await deployment.run(1, (alerter, [failed("missing replies")]))
        await deployment.run(gap, (alerter, [passed("missing replies")]))
    assert sum(message.startswith("🔴") for message in deployment.messages) == alerts
