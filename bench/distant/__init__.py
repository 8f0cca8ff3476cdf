"""Benchmarks with the queue server a few milliseconds away, behind TLS."""
