"""Fixtures shared with the tests of the use cases."""

from tests.play.conftest import crowd, statements, table
from tests.upkeep.damage import harness
