"""Implements the processes that `emq work` runs: the worker process, and a supervisor that manages several workers."""
