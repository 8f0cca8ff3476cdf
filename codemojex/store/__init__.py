"""The database layer for SQLite and PostgreSQL: tables, connections, transactions and migrations."""
