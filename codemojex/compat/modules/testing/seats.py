"""The import path ``codemojex.testing.seats``."""

from codemojex.testing.participants import Participant as Seat

__all__ = ["Seat"]
