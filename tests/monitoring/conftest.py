"""Fixtures shared with the tests of the use cases."""

from tests.monitoring.coverage import uncovered_lines
from tests.play.conftest import table
