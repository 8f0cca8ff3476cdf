"""The exceptions that the store raises."""

from __future__ import annotations


class StoreError(Exception):
    """The base class of database errors. The message is written for operators."""


class MalformedDatabaseUrl(StoreError):
    """DATABASE_URL is invalid."""


class StoreDown(StoreError):
    """The database is unavailable, through no fault of the statements.

    The transaction was not committed, or the reply to its commit was lost. Every use case is idempotent, so retry it.
    """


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
