"""Runs the public-API tests of an earlier release against the working tree's emq: ``make test-release``."""
