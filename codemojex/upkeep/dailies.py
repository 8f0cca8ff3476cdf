"""The sweep's work on dailies, which grows with the number of players and so can span many sweeps."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from datetime import datetime, timedelta
from functools import partial

import structlog
from sqlalchemy import Connection

from codemojex.play.lifecycle import daily_ending
from codemojex.play.lifecycle.daily_ending import EndingStatus, Phase
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.store.engine import Store
from codemojex.upkeep.pacing import Pacer
from codemojex.upkeep.queries import unsettled_points
from codemojex.upkeep.queries.unsettled_points import OpenDaily
from emq import mint

log = structlog.get_logger(__name__)

_OMITTED_FINISHERS_INTERVAL = timedelta(minutes=1)


class DailyUpkeep:
    """Continues the endings that any process has started, and corrects the points that version 0.2.0 leaves behind.

    Each method works for about ``seconds``, and returns whether more could be done right away.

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
        self._found_no_stale_period = False
        self._known_dailies: list[OpenDaily] = []
        self._known_at: datetime | None = None
        self._scan_cursors: dict[OpenDaily, int] = {}  # the last player id examined in each daily

    async def continue_endings(self, seconds: float) -> bool:
        """Record the results of the closed dailies, and announce their endings."""
        endings = await self._store.read(daily_ending.in_progress)
        self._log_changes(endings)
        if not endings:
            return False
        for _ in self._pacer.turns(seconds):
            if (refs := await self._pacer.transact(self._advance)) is None:
                return False
            self._announce(refs)
        return True

    async def clear_settled_points(self, seconds: float) -> bool:
        """Remove the unsettled points of a daily that version 0.2.0 has settled, which would otherwise count twice."""
        # Until PostgreSQL has vacuumed, the search passes every row that an ending has cleared, so avoid repeating it.
        if self._found_no_stale_period and not await self._store.read(
            unsettled_points.any_settled_by_older_release
        ):
            return False
        periods, limit = await self._store.read(unsettled_points.find_stale_periods), self._pacer.batch_size
        self._found_no_stale_period = not periods
        for _ in self._pacer.turns(seconds):
            if not periods:
                break
            clear = partial(unsettled_points.clear, period=periods[0], tz=self._tz, limit=limit)
            if await self._pacer.transact(clear) < limit:
                del periods[0]
        return bool(periods)

    async def add_omitted_finishers(self, seconds: float) -> bool:
        """Add the points of the players who finished an open daily under version 0.2.0."""
        if not self._scan_cursors:
            await self._plan_scans()
        for _ in self._pacer.turns(seconds):
            if not self._scan_cursors:
                break
            await self._scan_page(*next(iter(self._scan_cursors.items())))
        return bool(self._scan_cursors)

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

    async def _plan_scans(self) -> None:
        """Select the dailies that have gained such finishers since the last scan, which reads all their players."""
        now = self._clock()
        if self._known_at is None or abs(now - self._known_at) > _OMITTED_FINISHERS_INTERVAL:
            dailies = await self._store.read(unsettled_points.open_dailies)
            self._scan_cursors = {
                each: 0 for each in dailies if each.uncredited and each not in self._known_dailies
            }
            self._known_dailies, self._known_at = dailies, now

    async def _scan_page(self, daily: OpenDaily, after: int) -> None:
        def add_page(tx: Connection) -> int | None:
            player_ids, last_id = unsettled_points.find_omitted_finishers(
                tx, daily, self._pacer.batch_size, after
            )
            if player_ids:
                unsettled_points.add_finishers(tx, daily, player_ids, self._clock())
            return last_id

        if (last_id := await self._pacer.transact(add_page)) is None:
            del self._scan_cursors[daily]
        else:
            self._scan_cursors[daily] = last_id
