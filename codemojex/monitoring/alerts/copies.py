"""Keep copies of the alert ledger in the database, the queue server and a file. Any one of them is enough."""

from __future__ import annotations

import asyncio
import contextlib
import errno
import fcntl
import io
import os
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Protocol

import emq
from codemojex.store import monitor_state
from codemojex.store.engine import Store
from codemojex.store.errors import StoreError

COPY_ERRORS = (StoreError, emq.EmqError, OSError)
"""What an unavailable copy raises. This includes a timeout."""

_FILE_BYTES = 8_192
_REPLACE_SCRIPT = emq.Script.of(
    "replace_alerts",
    """
local key, old, new = KEYS[1], ARGV[1], ARGV[2]
if (redis.call('GET', key) or '') ~= old then
  return 0
end
redis.call('SET', key, new, 'EX', 7 * 86400)
return 1
""",
)


class Copy(Protocol):
    """A place that holds the ledger's text, which is "" at first."""

    async def read(self) -> str:
        """Return the text."""

    async def replace(self, old_text: str, new_text: str) -> bool:
        """Store ``new_text`` and return True, unless another process has changed ``old_text``."""


@dataclass(frozen=True, slots=True)
class DatabaseCopy:
    """The copy that all machines share while the queue server is unavailable."""

    store: Store

    async def read(self) -> str:
        """Return the text."""
        return await self.store.read(lambda tx: monitor_state.read(tx, monitor_state.ALERTS))

    async def replace(self, old_text: str, new_text: str) -> bool:
        """See `Copy.replace`."""
        return await self.store.transact(
            lambda tx: monitor_state.replace(tx, monitor_state.ALERTS, old_text, new_text), durable=False
        )


class QueueCopy:
    """The copy that all machines share while the database is unavailable."""

    def __init__(self, conn: emq.Connector, bot_id: int | None) -> None:
        self._conn = conn
        self._key = f"codemojex:{{telegram.{bot_id}}}:alerts"

    async def read(self) -> str:
        """Return the text."""
        return _decode(await self._conn.command("GET", self._key) or b"")

    async def replace(self, old_text: str, new_text: str) -> bool:
        """See `Copy.replace`."""
        return bool(await self._conn.run(_REPLACE_SCRIPT, [self._key], (old_text, new_text)))


@dataclass(frozen=True, slots=True)
class FileCopy:
    """The copy that needs no server.

    The file gets its full size when it is first read, and is then overwritten in place, which works on a full disk.
    """

    path: Path
    creates_parents: bool = True

    async def read(self) -> str:
        """Return the text."""
        return await asyncio.to_thread(self._read)

    async def replace(self, old_text: str, new_text: str) -> bool:
        """See `Copy.replace`."""
        return await asyncio.to_thread(self._replace, old_text, new_text)

    def _read(self) -> str:
        with self._open() as file:
            content = file.readall()
            if len(content) < _FILE_BYTES:
                file.write(b" " * (_FILE_BYTES - len(content)))
            return _decode(content)

    def _replace(self, old_text: str, new_text: str) -> bool:
        with self._open() as file:
            content = file.readall()
            if _decode(content) != old_text:
                return False
            new_content = new_text.encode().ljust(len(content))
            if os.pwrite(file.fileno(), new_content, 0) < len(new_content):
                raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
            return True

    @contextlib.contextmanager
    def _open(self) -> Iterator[io.FileIO]:
        self.path.parent.mkdir(mode=0o700, parents=self.creates_parents, exist_ok=True)
        with io.FileIO(os.open(self.path, os.O_RDWR | os.O_CREAT, 0o600), "r+") as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            yield file


def _decode(content: bytes) -> str:
    return content.decode("utf-8", "replace").rstrip()
