"""Fixtures that turn on the Mini App inside the web client, as `codemojex play --web` does.

Import `listener` and `game_setup` into a test module or a conftest, beside the fixtures of this folder.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from dataclasses import replace

import pytest

from codemojex.local.web import Listener
from codemojex.local.web.listener import free_address
from codemojex.testing.setup import Setup


@pytest.fixture
def listener() -> Iterator[Listener]:
    with contextlib.closing(Listener()) as opened:
        yield opened


@pytest.fixture
def game_setup(game_setup: Setup, listener: Listener) -> Setup:
    address = free_address()
    served = {"miniapp_url": f"http://{address}/", "miniapp_listen": address}
    return replace(game_setup, miniapp_host=listener.origin, settings={**game_setup.settings, **served})
