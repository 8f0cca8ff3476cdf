"""Check that PostgreSQL's commits are not waiting for a synchronous standby that has stopped.

The other checks miss this, because reads and commits that are not durable never wait for a standby.
"""

from __future__ import annotations

import math
import time

from sqlalchemy import Connection, text

from codemojex.monitoring.probe import Probe, explain_error
from codemojex.store import postgres
from codemojex.store.driver_errors import is_standby_wait, primary_error_of
from codemojex.store.engine import Store
from codemojex.store.errors import StoreDown

_MAX_COMMIT_S = 5.0
_TIMEOUT_S = 8.0
# If waiting commits hold every connection, this check cannot try its own. One of those commits then times out within
# this period, and shows that the standby is still unavailable.
_EVIDENCE_EXPIRY_S = 2 * postgres.RESPONSE_TIMEOUT_S

# A commit waits only if its transaction has written to the log. This row lock does so without changing any data, and
# it neither blocks the row's writers nor waits for them. The store recognizes the wait by a warning from the server.
_LOCK_ROW = text("""
SELECT set_config('client_min_messages', 'warning', true) FROM deployment
WHERE current_setting('synchronous_standby_names') <> '' FOR KEY SHARE
""")


class StandbyCheck:
    """The check in a running process, whose connections may all be taken by commits that wait."""

    def __init__(self, store: Store) -> None:
        self._store = store
        self._probe = Probe(lambda: store.transact(_prepare_commit), explain_error, _TIMEOUT_S)

    async def refresh(self) -> None:
        """Try a commit, and wait a limited time for its outcome."""
        if self._store.file is None:
            await self._probe.refresh()

    @property
    def error(self) -> str:
        """The problem and its fix if commits wait for the standby, and otherwise an empty string."""
        if not self._probe.error or self._store.last_standby_wait is None:
            return ""
        failed_at, message = self._store.last_standby_wait
        is_current = failed_at > max(self._probe.good_at or -math.inf, time.monotonic() - _EVIDENCE_EXPIRY_S)
        return message if is_current else ""

    async def close(self) -> None:
        """Cancel the running check."""
        await self._probe.close()


async def require_commits(store: Store) -> None:
    """Raise `StoreDown` if commits wait for the standby, or if only a standby answers among several hosts.

    Any other refusal is ignored, because an operator may run `doctor` with a read-only account, or on a replica.
    """
    try:
        if store.file is None:
            await store.transact(_prepare_commit)
    except StoreDown as error:
        if is_standby_wait(error.__cause__) or primary_error_of(error.__cause__):
            raise StoreDown(*error.args) from error  # without the warning that a change may have been saved


def _prepare_commit(tx: Connection) -> None:
    tx.execute(_LOCK_ROW)
    postgres.limit_commit(tx, _MAX_COMMIT_S)
