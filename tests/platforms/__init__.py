"""Trials of other operating systems on Linux, which `make test-platforms` runs."""
