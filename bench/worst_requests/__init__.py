"""Measure the CPU time of the worst-case request for each HTTP listener."""
