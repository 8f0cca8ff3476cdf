"""Tells an application's atomic blocks, which commit, from those that a test holds and then rolls back."""

from __future__ import annotations

from typing import Any
from weakref import WeakSet

from django.db import DEFAULT_DB_ALIAS, connections, transaction

from ..integration import Integration

fixture_blocks: WeakSet[Any] = WeakSet()
"""The blocks that pytest's fixtures hold around their tests. Django itself marks those of a ``TestCase``."""


def open_blocks() -> set[Any]:
    """Return the atomic blocks that this thread is in, in any database."""
    return {block for each in connections.all(initialized_only=True) for block in each.atomic_blocks}


def will_commit(connection: Any) -> bool:
    """Return whether a connection is in an atomic block whose end runs the ``on_commit`` callbacks.

    That is not so in a test's block, or with autocommit turned off.
    """
    blocks = connection.atomic_blocks
    return bool(blocks) and connection.commit_on_exit and not any(map(_belongs_to_test, blocks))


def _belongs_to_test(block: Any) -> bool:
    return block._from_testcase or block in fixture_blocks  # noqa: SLF001


class AtomicGuard(Integration):
    """Refuses to let an `emq.App` send a call inside an atomic block of the default database.

    Such a call cannot wait for the commit, because an app's ``enqueue`` returns only when the server has the job.
    A test's blocks do not count, but those inside them do, so that tests find the mistake.
    Other databases do not count either, because their blocks may still be open during an ``on_commit`` callback.
    """

    def check_send(self, task: str) -> None:
        if (blocks := connections[DEFAULT_DB_ALIAS].atomic_blocks) and not _belongs_to_test(blocks[-1]):
            raise transaction.TransactionManagementError(
                f"{task} must not be enqueued inside an atomic block, because it could run before the commit or "
                f"after a rollback; write transaction.on_commit({task}.prepare(...).enqueue). Django opens such a "
                "block itself around the admin's views, the signals of a deletion or a many-to-many change, "
                "migrations, and every view under ATOMIC_REQUESTS"
            )
