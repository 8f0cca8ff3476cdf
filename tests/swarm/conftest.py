"""The swarm tests use the fixtures of the system tests."""

from __future__ import annotations

from tests.system.conftest import deployment  # a fixture by import
