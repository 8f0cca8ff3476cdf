"""The test servers themselves: each kind can be started, killed and restarted."""

from __future__ import annotations

import pytest

from tests.support.servers import Kind, ServerProcess

pytestmark = pytest.mark.slow


def test_a_server_answers_and_survives_a_kill_with_its_data(own_server: ServerProcess) -> None:
    own_server.command("SET", "k", "v")
    address = own_server.url

    own_server.restart()

    kept = b"$-1\r\n" if own_server.kind is Kind.FAKEREDIS else b"$1\r\nv\r\n"
    assert own_server.command("GET", "k") == kept
    assert own_server.url == address


def test_a_server_can_be_restarted_without_its_data(own_server: ServerProcess) -> None:
    own_server.command("SET", "k", "v")

    own_server.restart(forget=True)

    assert own_server.command("GET", "k") == b"$-1\r\n"
