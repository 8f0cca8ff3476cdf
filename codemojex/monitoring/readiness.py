"""Decides whether each part of a process is ready, and explains why if it is not."""

from __future__ import annotations

import time
from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from typing import TYPE_CHECKING, Any

from codemojex.monitoring.parts import Parts
from codemojex.store.heartbeats import Role
from emq import WorkerStats
from emq.monitoring.display import format_age, format_count

if TYPE_CHECKING:
    from codemojex.bot.polling import Poller
    from codemojex.bot.webhook import Webhook


# How long Telegram may go without responding before the process is reported as not ready. This must exceed one long
# poll: an idle poll returns after 25 s, and a hung one times out after 35 s.
SILENCE_TIMEOUT_S = 60.0
# The longest time without a claim that is normal for a worker. A claim returns within two seconds, unless all jobs in
# flight are waiting for the database.
MAX_CLAIM_GAP_S = 15.0

STANDBY_REASON = "another process is polling with this token; this one takes over when it stops"


@dataclass(frozen=True, slots=True)
class PartState:
    """The readiness of one part of a process.

    Attributes:
        ready: whether the part is working.
        state: a stable label, like ``polling`` or ``standing by``.
        reason: an explanation, or empty.
        good_at: the monotonic time of its last success, if any.
        warning: what the console's Health page should say about a part that is ready, or empty.
    """

    name: str
    ready: bool
    state: str
    reason: str = ""
    good_at: float | None = None
    warning: str = ""

    def as_dict(self, now: float) -> dict[str, Any]:
        """Return the part as `/ready` reports it. ``now`` is in monotonic seconds."""
        age_s = None if self.good_at is None else max(0.0, now - self.good_at)
        last_good_time = None if age_s is None else datetime.now(UTC) - timedelta(seconds=age_s)
        return {
            "ready": self.ready,
            "state": self.state,
            "reason": self.reason,
            "last_good_at": None
            if last_good_time is None
            else last_good_time.isoformat(timespec="milliseconds"),
            "last_good_s": None if age_s is None else round(age_s, 3),
        }


def intake_readiness(entry: Poller | Webhook, now: float) -> PartState:
    """Return whether the bot receives and commits updates."""
    # Deferred, so that workers need not load the bot.
    from codemojex.bot.webhook import Webhook

    if problem := entry.commits.problem(now):
        return PartState("updates", False, "blocked", problem, entry.last_good_at)
    return _webhook_readiness(entry, now) if isinstance(entry, Webhook) else _poller_readiness(entry, now)


def _poller_readiness(poller: Poller, now: float) -> PartState:
    good_at = poller.last_good_at
    if poller.standby:
        return PartState("updates", False, "standing by", STANDBY_REASON, good_at)
    detail = f" ({poller.last_error})" if poller.last_error else ""
    if good_at is None:
        return PartState("updates", False, "starting", f"Telegram has not answered yet{detail}")
    # The bot does not poll while it commits, so that time does not count as Telegram being unresponsive.
    if now - max(good_at, poller.commits.committed_at) > SILENCE_TIMEOUT_S:
        reason = f"Telegram has not answered getUpdates for {now - good_at:.0f} s{detail}"
        return PartState("updates", False, "silent", reason, good_at)
    reason = f"the last getUpdates failed, retrying{detail}" if poller.last_error else ""
    return PartState("updates", True, "polling", reason, good_at)


def _webhook_readiness(webhook: Webhook, now: float) -> PartState:
    if not webhook.is_set:
        detail = f" ({webhook.last_error})" if webhook.last_error else ""
        reason = f"Telegram has not accepted the webhook yet{detail}"
        return PartState("updates", False, "starting", reason, webhook.last_good_at)
    if webhook.checked_at is not None and now - webhook.checked_at > SILENCE_TIMEOUT_S:
        reason = f"Telegram has not confirmed the webhook for {now - webhook.checked_at:.0f} s"
        return PartState("updates", False, "silent", reason, webhook.last_good_at)
    if webhook.last_error:
        return PartState(
            "updates",
            False,
            "unreached",
            f"Telegram cannot deliver updates: {webhook.last_error}",
            webhook.last_good_at,
        )
    return PartState("updates", True, "webhook set", "", webhook.last_good_at)


def notifier_readiness(outage_s: float) -> PartState:
    """Return the notifier's readiness. ``outage_s`` is how long Telegram has not responded to a send."""
    if outage_s <= SILENCE_TIMEOUT_S:
        return PartState("messages", True, "sends")
    return PartState("messages", False, "silent", f"Telegram has accepted no message for {outage_s:.0f} s")


def miniapp_readiness(streams: int, capacity: int) -> PartState:
    """Return the Mini App's readiness.

    It is reported as ready even at its limit of event streams, so that a load balancer keeps sending webhook requests
    to this process.
    """
    if streams >= capacity:
        reason = f"{streams:,} event streams are open, which is the limit; new ones are refused"
        return PartState("miniapp", True, "full", reason)
    return PartState("miniapp", True, "serving")


def worker_readiness(shards: Sequence[WorkerStats], now: float) -> PartState:
    """Return a scoring worker's readiness, based on the shard whose last claim is the oldest."""
    stats = min(shards, key=lambda shard: shard.claimed_at or 0.0, default=WorkerStats())
    claimed_at = stats.claimed_at
    if claimed_at is None:
        return PartState("worker", False, "starting", "the queue server has not answered a claim yet")
    if now - claimed_at <= MAX_CLAIM_GAP_S:
        return PartState("worker", True, "claims", "", claimed_at)
    if stats.held:
        reason = (
            f"{stats.held} guesses have been in flight for {now - claimed_at:.0f} s; "
            "claims resume when they finish"
        )
        return PartState("worker", False, "busy", reason, claimed_at)
    return PartState(
        "worker",
        False,
        "silent",
        f"the queue server has not answered a claim for {now - claimed_at:.0f} s",
        claimed_at,
    )


def readiness_by_role(parts: Parts) -> dict[Role, PartState]:
    """Return the readiness of each role that the process runs, without contacting any server."""
    now, states = time.monotonic(), {}
    if parts.bot is not None:
        states[Role.BOT] = replace(intake_readiness(parts.bot.entry, now), warning=_door_warning(parts))
    if parts.worker is not None:
        states[Role.WORKER] = worker_readiness(list(parts.worker.stats.values()), now)
    if parts.outbound is not None:
        states[Role.NOTIFIER] = notifier_readiness(parts.outbound.notifier.outage_s())
    return states


def _door_warning(parts: Parts) -> str:
    refusals = None if parts.miniapp is None else parts.miniapp.door.recent_refusals()
    if refusals is None:
        return ""
    return (
        f"The Mini App was full and refused {format_count(refusals.total, 'request')} from newcomers, most recently "
        f"{format_age(int(refusals.age_s) * 1_000)} ago. Their pages keep trying, and people in a game are served. "
        "If this happens often, add a bot or use a faster machine or a nearer database."
    )


def ready(states: Sequence[PartState]) -> bool:
    """Return whether all parts are ready."""
    return all(state.ready for state in states)
