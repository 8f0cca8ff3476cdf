"""Seeded random games, with the answer to each guess."""

from __future__ import annotations

from hypothesis import strategies as st

from codemojex.game.candidates import Code, Pegs, Total
from codemojex.game.scoring import distances, points


def answer(secret: Code, guess: Code, kind: type[Pegs] | type[Total]) -> Pegs | Total:
    """Return the feedback for a guess."""
    off = distances(secret, guess)
    if kind is Total:
        return Total(sum(points(each) for each in off))
    exact = sum(each == 0 for each in off)
    return Pegs(exact, sum(each is not None for each in off) - exact)


@st.composite
def random_games(draw: st.DrawFn):
    """Generate a keyboard size, a code length, a secret, some guesses and a kind of feedback."""
    symbols = draw(st.integers(2, 7))
    places = draw(st.integers(2, min(symbols, 6 if symbols < 7 else 4)))
    code = st.permutations(range(symbols)).map(lambda order: tuple(order[:places]))
    return symbols, places, draw(code), draw(st.lists(code, max_size=4)), draw(st.sampled_from([Pegs, Total]))
