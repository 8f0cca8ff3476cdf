"""Benchmarks. `make bench` runs them and rewrites bench/README.md."""
