"""Fixtures for tests of how a process opens its servers."""

from tests.databases import database_url, postgres_url, sqlite_url, store  # fixtures by import
from tests.emq.conftest import cluster_url
