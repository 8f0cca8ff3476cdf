"""A runner on each kind of database."""

from __future__ import annotations

import pytest

from tests.play.actions.front_end import Dispatched, new_runner


@pytest.fixture
def dispatched():
    return Dispatched()


@pytest.fixture
def runner(store, dispatched):
    return new_runner(store, dispatched)
