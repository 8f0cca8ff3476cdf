"""Let the caller save another bot's game before a restore or a copy overwrites it."""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeAlias

from sqlalchemy import URL

from codemojex.store import revision
from codemojex.store.backups import access, sqlite_files
from codemojex.store.backups.errors import InUse
from codemojex.store.errors import StoreError
from codemojex.store.usage import read_usage

OnOtherOwner: TypeAlias = Callable[[int, int | None], None]
"""Receives the owner of the target and the owner of the new data. If it raises an error, nothing is changed."""


def check_owner(
    target: URL, new_owner: int | None, on_other_owner: OnOtherOwner | None, *, keeps_damaged: bool
) -> None:
    """Call ``on_other_owner`` if ``target`` holds a game of another bot than ``new_owner``.

    Args:
        keeps_damaged: the caller moves a damaged SQLite database aside, so that one need not be saved.
    """
    if on_other_owner is None or revision.is_missing(target):
        return
    try:
        with access.transaction(target, exclusive=True) as tx:
            usage = read_usage(tx, count_up_to=1)
            if not usage.players or usage.bot_id is None or usage.bot_id == new_owner:
                return
            if (
                keeps_damaged
                and access.sqlite_path(target)
                and not sqlite_files.is_intact(access.raw_connection(tx))
            ):
                return
            access.require_no_clients(tx)  # the saved game would miss their later writes
    except InUse:
        raise
    except (StoreError, UnicodeDecodeError):
        return  # a database that cannot be read must not prevent a restore
    on_other_owner(usage.bot_id, new_owner)
