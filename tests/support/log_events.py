"""Helpers for asserting on log event keys rather than on messages."""

from __future__ import annotations

import logging
from collections.abc import Iterable, Mapping
from typing import Any

import pytest


def records(caplog: pytest.LogCaptureFixture, event_key: str) -> list[logging.LogRecord]:
    """Return the standard-library records that have this key."""
    return [record for record in caplog.records if getattr(record, "event_key", None) == event_key]


def events(lines: Iterable[Mapping[str, Any]], event_key: str) -> list[Mapping[str, Any]]:
    """Return the structlog lines that have this key."""
    return [line for line in lines if line.get("event_key") == event_key]
