"""The exceptions that the store raises."""

from __future__ import annotations


class StoreError(Exception):
    """The base class of database errors. The message is written for operators."""


class MalformedDatabaseUrl(StoreError):
    """DATABASE_URL is invalid."""


class StoreDown(StoreError):
    """The database is unavailable. The transaction's statements did not cause the error.

    The transaction may or may not have been committed, and the caller must handle both: retry only what is idempotent,
    and keep what it needs to finish or undo the transaction's work.
    """


class UncertainCommit(StoreDown):
    """The failure came during or after the commit. The message warns operators before they repeat a command."""

    def __str__(self) -> str:
        return f"{super().__str__()} The change may have been saved."


class StoreLocked(StoreDown):
    """Another transaction holds a required lock. Work that does not need that lock can continue."""


class TryAgain(Exception):
    """The transaction conflicted with another one. `Store.transact` retries it."""


class SchemaError(StoreError):
    """The schema does not match this version."""


class SchemaMissing(SchemaError):
    """The database has no tables yet."""


class SchemaBehind(SchemaError):
    """The database needs a migration."""


class SchemaAhead(SchemaError):
    """A newer version of the program has migrated the database."""
