"""The app's actions on each kind of database."""

from __future__ import annotations

import pytest

from tests.play.actions.front_end import new_runner
from tests.play.actions.miniapp.app import App
from tests.play.makers import SECRET


@pytest.fixture
def app(store, dispatched):
    return App(new_runner(store, dispatched, fixed_secret=tuple(SECRET)), dispatched)
