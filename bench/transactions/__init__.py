"""Measures enqueueing in a database transaction: emq's outbox, and the queues that live in PostgreSQL."""
