"""Benchmarks that compare emq with other job queues ("peers") on the same server: `make bench-peers`."""
