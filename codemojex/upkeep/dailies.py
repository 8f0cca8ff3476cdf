"""The sweep's work on dailies, which grows with the number of players and so can span many sweeps."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from datetime import datetime

import structlog
from sqlalchemy import Connection

from codemojex.play.lifecycle import daily_ending
from codemojex.play.lifecycle.daily_ending import EndingStatus, Phase
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.store.engine import Store
from codemojex.upkeep.pacing import Pacer
from emq import mint

log = structlog.get_logger(__name__)


class DailyEndings:
    """Continues the endings that any process has started.

    Args:
        announce: tells the notifier that the given notices are ready to send.
    """

    def __init__(
        self,
        store: Store,
        pacer: Pacer,
        announce: Callable[[Sequence[NoticeRef]], None],
        tz: str,
        clock: Callable[[], datetime],
    ) -> None:
        self._store = store
        self._pacer = pacer
        self._announce = announce
        self._tz = tz
        self._clock = clock
        self._logged_phases: dict[str, Phase] = {}  # by day

    async def continue_endings(self, seconds: float) -> bool:
        """Record and announce results for about ``seconds``. Return whether more could be done right away."""
        endings = await self._store.read(daily_ending.in_progress)
        self._log_changes(endings)
        if not endings:
            return False
        for _ in self._pacer.turns(seconds):
            if (refs := await self._pacer.transact(self._advance)) is None:
                return False
            self._announce(refs)
        return True

    def _log_changes(self, endings: Sequence[EndingStatus]) -> None:
        for ending in endings:
            if self._logged_phases.get(ending.day) is not ending.phase:
                log.info(
                    "ending a daily in the background",
                    event_key="daily.ending",
                    day=ending.day,
                    phase=ending.phase.value,
                    recorded=ending.recorded,
                    players=ending.players,
                )
        phases = {ending.day: ending.phase for ending in endings}
        for day in sorted(self._logged_phases.keys() - phases.keys()):
            log.info("finished ending a daily", event_key="daily.ended", day=day)
        self._logged_phases = phases

    def _advance(self, tx: Connection) -> list[NoticeRef] | None:
        return daily_ending.advance(tx, self._clock(), mint, self._tz, self._pacer.batch_size)
