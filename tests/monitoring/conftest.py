"""Fixtures shared with the tests of the use cases."""

from tests.play.conftest import table
