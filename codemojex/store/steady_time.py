"""Follow a system clock, but ignore its jumps until they are confirmed.

A jump can be a mistake or a correction, and the clock alone cannot tell which. Following a mistake would end games
and delete history, so the time keeps advancing with the machine's uptime until the jump is reverted, confirmed by an
independent clock, or has lasted for `JUMP_ACCEPTANCE_DELAY`.
"""

from __future__ import annotations

from collections.abc import Callable
from datetime import datetime, timedelta
from typing import NamedTuple

import structlog

log = structlog.get_logger(__name__)

MAX_CLOCK_STEP = timedelta(minutes=1)
"""The largest change of the system clock that is followed immediately. A larger change counts as a jump."""
JUMP_ACCEPTANCE_DELAY = timedelta(hours=1)
"""How long an unconfirmed jump must last to be accepted."""


class _Jump(NamedTuple):
    offset: timedelta
    seen_at: datetime


class SteadyTime:
    """A clock that ignores unconfirmed jumps. `now` may be called from any thread.

    Args:
        start: the current time, timezone-aware.
        uptime_s: returns seconds on a clock that never jumps.
    """

    def __init__(self, start: datetime, uptime_s: Callable[[], float]) -> None:
        self._uptime_s = uptime_s
        self._booted_at = start - timedelta(seconds=uptime_s())
        self._jump: _Jump | None = None

    @property
    def has_unconfirmed_jump(self) -> bool:
        """Whether the system clock has made a jump that is neither accepted nor reverted."""
        return self._jump is not None

    def now(self) -> datetime:
        """Return the current time."""
        return self._booted_at + timedelta(seconds=self._uptime_s())

    def follow(self, system_time: datetime) -> None:
        """Adopt the system clock's current time, unless that would be an unconfirmed jump."""
        now, jump = self.now(), self._jump
        offset = system_time - now
        if abs(offset) <= MAX_CLOCK_STEP:
            if jump is not None:
                log.info("the system clock is back to normal", event_key="clock.jump_reverted")
            self._shift(offset)
        elif jump is None or abs(offset - jump.offset) > MAX_CLOCK_STEP:
            self._jump = _Jump(offset, now)
            log.warning(
                "the system clock jumped, or the bot was stopped for over a day; games and retention keep "
                "the previous time until a player's message confirms the new one, or for an hour",
                event_key="clock.jumped",
                game_time=now.isoformat(timespec="seconds"),
                system_time=system_time.isoformat(timespec="seconds"),
            )
        elif now - jump.seen_at >= JUMP_ACCEPTANCE_DELAY:
            self._accept(offset, "it has lasted for an hour")

    def confirm(self, system_time: datetime, past_event: datetime) -> None:
        """Accept a jump of the system clock if ``past_event``, a timestamp from another clock, agrees with it."""
        now = self.now()
        offset = system_time - now
        # The event may be hours old, so a timestamp before `now` is weak evidence for a backward jump and must match
        # closely. A timestamp after `now` cannot be explained by age, so a forward jump gets a wider tolerance.
        tolerance = offset / 2 if offset > timedelta(0) else MAX_CLOCK_STEP
        if abs(offset) > MAX_CLOCK_STEP and abs(system_time - past_event) <= tolerance:
            self._accept(offset, "another clock agrees")

    def _accept(self, offset: timedelta, reason: str) -> None:
        log.warning(
            "accepted the system clock's new time",
            event_key="clock.jump_accepted",
            seconds=round(offset.total_seconds()),
            reason=reason,
        )
        self._shift(offset)

    def _shift(self, offset: timedelta) -> None:
        self._booted_at += offset
        self._jump = None
