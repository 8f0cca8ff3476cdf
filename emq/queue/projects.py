"""Tells a worker's own jobs and schedules from those of another project that uses the same queue."""

from __future__ import annotations

import os
from collections.abc import Callable, Collection, Mapping, Sequence

from ..connection.resp import checked, pairs
from ..keys import Keyspace
from ..support.stamps import digests_of
from .queue import Queue

ANY_PROJECT_VARIABLE = "EMQ_ANY_PROJECT"


class Project:
    """The project that a worker works for.

    Args:
        stamps: returns the stamps of its jobs, without blocking. There are none while the project is unknown.
        apps: the names of the worker's tasks, by the stamp of their app.
    """

    def __init__(
        self, stamps: Callable[[], Sequence[str]], apps: Mapping[str, Collection[str]] | None = None
    ) -> None:
        self.stamps = stamps
        self.apps: Mapping[str, Collection[str]] = apps or {}

    def owns(self, stamp: str) -> bool:
        """Return whether work with this stamp is this project's. Work without a stamp is every project's."""
        if not stamp or not (own := self.stamps()) or stamp in own:
            return True
        has_common_digest = any(digest in digests_of(each) for each in own for digest in digests_of(stamp))
        return has_common_digest or os.environ.get(ANY_PROJECT_VARIABLE) == "1"


class ScheduleNames:
    """Gives each project its own repeat for a schedule that several of them declare in one queue.

    The first project keeps the plain name, and a later one gets ``NAME@DIGEST``. If every name had a suffix, a schedule
    would fire twice beside a worker of the previous release, which gives the first project the plain name. The server
    records each name's owner.
    """

    def __init__(self, queue: Queue, project: Project) -> None:
        self._conn, self._key = queue.conn, Keyspace(queue.name).schedule_owners
        self._project = project
        self._chosen: dict[str, str] = {}

    async def choose(self, stamps: Mapping[str, str]) -> Mapping[str, str]:
        """Return the name of the repeat for each schedule, given the stamp of each by its plain name.

        Raises:
            ServerRefused, NotSent, Uncertain: it is safe to retry.
        """
        if not stamps:
            return {}
        # If the server has lost its data, each project asks for its previous names again, so that none change hands.
        owners = await self._request({self._chosen.get(name, name): stamps[name] for name in self._chosen})
        own = sorted(name for name, stamp in owners.items() if self._project.owns(stamp))
        chosen = {
            name: next((each for each in own if name in (each, self._plain(each, stamps))), name)
            for name in stamps
        }
        if unowned := {name: stamps[name] for name in chosen.values() if name not in owners}:
            owners = await self._request(unowned)
        for name, stamp in stamps.items():
            if not self._project.owns(owners.get(chosen[name], "")):
                chosen[name] = f"{name}@{digests_of(stamp)[0]}"
        # A Django project's digests can change one after the other, so the record must follow each change.
        if changed := [name for name in stamps if owners.get(chosen[name]) != stamps[name]]:
            fields = (word for name in changed for word in (chosen[name], stamps[name]))
            await self._conn.pipeline([("HSET", self._key, *fields)])
        self._chosen = chosen
        return chosen

    @staticmethod
    def _plain(name: str, plain_names: Collection[str]) -> str:
        return name if name in plain_names else name.rpartition("@")[0]

    async def _request(self, stamps: Mapping[str, str]) -> dict[str, str]:
        """Record the owners of those names that have none, unless the server is full. Return all owners by name."""
        requests = [("HSETNX", self._key, name, stamp) for name, stamp in stamps.items()]
        *_, reply = await self._conn.pipeline([*requests, ("HGETALL", self._key)])
        return {name: stamp.decode(errors="replace") for name, stamp in pairs(checked(reply)).items()}
