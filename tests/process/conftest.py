"""Fixtures for tests of how a process opens its servers."""

from tests.emq.conftest import cluster_url
