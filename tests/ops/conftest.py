"""Fixtures for tests of what operators look at."""

from __future__ import annotations

from tests.databases import database_url, postgres_url, sqlite_url, store  # fixtures by import
