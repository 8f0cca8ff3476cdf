"""An optional Django app with the outbox table, for the backend's ``OUTBOX`` option; see docs/emq/transactions.md."""
