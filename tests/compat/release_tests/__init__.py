"""Runs programs written for earlier releases against the working tree: ``make test-release``."""
