"""Fixtures by import."""

from tests.monitoring.coverage import uncovered_lines
from tests.play.conftest import table
