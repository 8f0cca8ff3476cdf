"""Import this fixture into a module whose flows must pass on PostgreSQL too."""

from __future__ import annotations

import pytest

from codemojex.testing.servers import Databases, conninfo
from tests.support.postgres import postgres_server
from tests.support.servers import in_matrix


@pytest.fixture(scope="module", params=["sqlite", in_matrix("postgres")])
def codemojex_databases(request, tmp_path_factory):
    server = conninfo(postgres_server()) if request.param == "postgres" else request.param
    databases = Databases(server, tmp_path_factory.mktemp("databases"))
    yield databases
    databases.close()
