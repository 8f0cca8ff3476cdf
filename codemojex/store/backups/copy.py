"""Move a deployment to another database: copy and verify everything in one transaction."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from typing import TypeAlias

from psycopg import sql
from sqlalchemy import URL, Connection

from codemojex.store import deployment, revision
from codemojex.store.backups import tables
from codemojex.store.backups.access import (
    raw_connection,
    require_folder,
    require_no_clients,
    sqlite_path,
    transaction,
    translate_driver_errors,
)
from codemojex.store.backups.errors import BadBackup
from codemojex.store.backups.other_owner import OnOtherOwner, check_owner
from codemojex.store.backups.transfer import Progress, no_progress, transfer
from codemojex.store.errors import SchemaBehind, SchemaMissing, StoreError
from codemojex.store.urls import database_url, display_url
from codemojex.store.version_table import read_revision

Audit: TypeAlias = Callable[[Connection], dict[str, int]]
"""Returns the number of violations of each audit check that fails."""


@dataclass(frozen=True, slots=True)
class CopyResult:
    """The result of a copy.

    Attributes:
        rows: the row count of each table, equal in both databases.
        violations: the number of violations of each failed audit check. They exist in the source database too.
    """

    rows: dict[str, int]
    violations: dict[str, int]


def copy_database(
    source_url: str,
    target_url: str,
    audit: Audit,
    *,
    replace: bool = False,
    on_other_owner: OnOtherOwner | None = None,
    progress: Progress = no_progress,
) -> CopyResult:
    """Copy all data to another database. The source is never modified. The target changes only if the copy verifies.

    Args:
        replace: overwrite a target that has data.
        on_other_owner: is called before a game of another bot is overwritten.

    Raises:
        StoreError: a database is unavailable or in use, the target has data, or verification failed.
    """
    origin = database_url(source_url)
    with _target_url_in_errors():
        destination = database_url(target_url)
    path = sqlite_path(destination)
    if origin == destination or (path and path == sqlite_path(origin)):
        raise BadBackup(
            f"Source and target are both {display_url(origin)}; set DATABASE_URL to the database to copy from."
        )
    if path:
        require_folder(path)

    with ExitStack() as stack:
        source = stack.enter_context(_open_locked_source(origin))
        owner = deployment.known_owner(source)
        stack.enter_context(_target_url_in_errors())
        if replace:
            check_owner(destination, owner, on_other_owner, keeps_damaged=False)
        target = stack.enter_context(transaction(destination, exclusive=True))
        if not replace:
            tables.require_empty(target)
        tables.drop_all(target)
        rows = transfer(source, target, revision.head(), progress)
        total = sum(rows.values())
        progress("Auditing the copy", total, total)
        if violations := audit(target):
            progress("Auditing the source", total, total)
            with translate_driver_errors(origin):
                new_violations = dict(violations.items() - audit(source).items())
            if new_violations:
                raise BadBackup(
                    f"The copy was rolled back: its audit differs from the source's "
                    f"({', '.join(sorted(new_violations))})."
                )
    return CopyResult(rows, violations)


@contextmanager
def _target_url_in_errors() -> Iterator[None]:
    """Rewrite store error messages to refer to TARGET_URL rather than to the DATABASE_URL setting."""
    try:
        yield
    except StoreError as error:
        error.args = (str(error).replace("DATABASE_URL", "TARGET_URL"),)
        raise


@contextmanager
def _open_locked_source(url: URL) -> Iterator[Connection]:
    """Open the source and block writes to it, which the copy would miss."""
    if revision.is_missing(url):
        raise SchemaMissing(f"There is no database to copy at {display_url(url)}.")
    # Wait for other clients in a separate transaction, so that the copy's snapshot begins afterwards and includes the
    # last commit of a client that was disconnecting.
    with transaction(url) as tx:
        require_no_clients(tx)
        source_revision, names = read_revision(tx), tables.existing_names(tx)
    if source_revision is None:
        raise SchemaMissing(f"The database at {display_url(url)} has no tables to copy.")
    if source_revision != revision.head():
        revision.require_known(url, source_revision)
        raise SchemaBehind(
            f"The database at {display_url(url)} is at revision {source_revision}. {revision.MIGRATION_ADVICE}."
        )
    with transaction(url, exclusive=True) as tx:
        if tx.dialect.name == "postgresql":
            raw_connection(tx).execute(
                sql.SQL("LOCK TABLE {} IN SHARE MODE").format(tables.quote_identifiers(names))
            )
        yield tx
