"""Fixtures by import."""

from tests.monitoring.alerts.players import stage
from tests.monitoring.alerts.watched import watch
