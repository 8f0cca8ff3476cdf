"""Fixtures of swarms are those of the whole system."""

from __future__ import annotations

from tests.system.conftest import deployment  # a fixture by import
