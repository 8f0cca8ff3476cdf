"""The order in which a batch's guesses pass the points at which they depend on each other."""

from __future__ import annotations

from enum import IntEnum


class Phase(IntEnum):
    """A ``phase`` of `store.pipelining.together`. Ordinary queries have none, and are answered before all of these.

    Guesses need different numbers of queries. Without phases, a later guess with a shorter path would be written first.
    """

    FIND_QUOTES = 1
    """Every message has been read by now, so it can be compared with the earlier ones."""
    ADMIT = 2
    """Every guess is waiting by now, so the guesses are admitted in the order of their calls."""
    FIND_QUOTES_AGAIN = 3
    """The earlier guesses have been judged by now, so a message whose meaning depends on them can continue."""
    REPLY = 4
    """Every guess has been judged by now, so the replies are written in the order of their calls."""
