"""Benchmarks of how performance scales with batch, queue and database size: `make bench-growth`."""
