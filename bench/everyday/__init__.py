"""Benchmark of the everyday path: one blocking enqueue at a time, and `def` tasks under a command-line worker."""
