"""Checks that test results. `doctor`, the console, the metrics and the alerts all use them."""
