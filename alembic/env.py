"""Run the migrations inside the transaction that codemojex/store/revision.py has opened.

This module configures no logging and opens no connection.
"""

from __future__ import annotations

from alembic import context
from codemojex.store.schema import metadata

connection = context.config.attributes.get("connection")
if connection is None:
    raise SystemExit("Migrations run through `codemojex db upgrade`.")

context.configure(connection=connection, target_metadata=metadata, transactional_ddl=True)
with context.begin_transaction():
    context.run_migrations()
