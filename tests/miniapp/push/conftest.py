"""Database fixtures for the tests that do not need a whole game."""

from tests.databases import database_url, postgres_url, sqlite_url, store  # fixtures by import
