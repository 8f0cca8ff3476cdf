"""Backward-compatible alias that keeps ``codemojex.testing.seats`` importable."""

from codemojex.testing.participants import Participant as Seat

__all__ = ["Seat"]
