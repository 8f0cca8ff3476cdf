"""Let only one of several machines take each day's backup, even if they do not share a folder."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator, Awaitable, Callable
from datetime import UTC, datetime, timedelta
from typing import Any

import emq

_RUNNING = "running"
_RUNNING_TTL = timedelta(minutes=3)
_RENEWAL_INTERVAL_S = 60.0
_COMMAND_TIMEOUT_S = 2.0
_UNAVAILABLE = object()


class BackupLease:
    """A key on the queue server that says that a backup is running, or when the last one was taken.

    If that server is unavailable or has lost the key, the lease is granted: an extra backup does no harm.

    Args:
        command: `emq.Connector.command`.
    """

    def __init__(self, command: Callable[..., Awaitable[Any]], bot_id: int) -> None:
        self._command = command
        self._key = f"codemojex:{{telegram.{bot_id}}}:backup"

    async def acquire(self) -> bool:
        """Return whether this machine should take the backup. If so, take it inside `held`."""
        return await self._try("SET", self._key, _RUNNING, "NX", "PX", _ms(_RUNNING_TTL)) is not None

    @contextlib.asynccontextmanager
    async def held(self) -> AsyncIterator[None]:
        """Renew the lease during the block. If the block raises, release it so that another machine can try."""
        renewal = asyncio.create_task(self._renew())
        try:
            yield
        except BaseException:
            await self._try("DEL", self._key)
            raise
        finally:
            renewal.cancel()

    async def publish(self, at: datetime, duration: timedelta) -> None:
        """Record the time of a good backup, and refuse the lease for ``duration``."""
        await self._try("SET", self._key, round(at.timestamp()), "PX", _ms(max(duration, _RUNNING_TTL)))

    async def published_at(self) -> datetime | None:
        """Return the time of the last good backup, or None if it is unknown or a backup is running."""
        with contextlib.suppress(TypeError, ValueError, OverflowError):
            return datetime.fromtimestamp(int(await self._try("GET", self._key)), UTC)
        return None

    async def _renew(self) -> None:
        while True:
            await asyncio.sleep(_RENEWAL_INTERVAL_S)
            await self._try("PEXPIRE", self._key, _ms(_RUNNING_TTL))

    async def _try(self, *args: str | int) -> Any:
        with contextlib.suppress(emq.EmqError, TimeoutError):
            async with asyncio.timeout(_COMMAND_TIMEOUT_S):
                return await self._command(*args)
        return _UNAVAILABLE


def _ms(duration: timedelta) -> int:
    return duration // timedelta(milliseconds=1)
