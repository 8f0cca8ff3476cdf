"""Draw a game's secret, and commit to it so that players can verify afterwards that it never changed.

The commitment is the SHA-256, in lowercase hex, of the UTF-8 bytes of the symbols joined by U+001E, then U+001E,
then the nonce (32 hex digits). It is shown when the game starts. The secret and nonce are shown when it ends.
"""

from __future__ import annotations

import hashlib
import hmac
import re
from collections.abc import Sequence
from typing import Protocol

from codemojex.game.keyboards import Keyboard

_SEPARATOR = "\x1e"
_NONCE_PATTERN = re.compile(r"[0-9a-f]{32}")


class RandomSource(Protocol):
    """The source of randomness for secrets; `random.SystemRandom` in production."""

    def sample(self, population: Sequence[str], k: int) -> list[str]:
        """Return ``k`` distinct members of ``population`` in random order."""
        ...


def draw(keyboard: Keyboard, rng: RandomSource) -> tuple[str, ...]:
    """Return a random code of distinct symbols from ``keyboard``."""
    return tuple(rng.sample(keyboard.chars, keyboard.places))


def commitment(symbols: Sequence[str], nonce: str) -> str:
    """Return the 64-digit hex hash that commits to ``symbols`` without revealing them.

    Raises:
        ValueError: the nonce is not 32 lowercase hex digits.
    """
    if not _NONCE_PATTERN.fullmatch(nonce):
        raise ValueError("a nonce must be 32 lowercase hex digits")
    return hashlib.sha256(_SEPARATOR.join([*symbols, nonce]).encode()).hexdigest()


def verify(symbols: Sequence[str], nonce: str, expected_commitment: str) -> bool:
    """Return whether ``expected_commitment`` is the commitment to these symbols and this nonce."""
    return bool(_NONCE_PATTERN.fullmatch(nonce)) and hmac.compare_digest(
        commitment(symbols, nonce).encode(), expected_commitment.encode()
    )


def fingerprint(commitment: str) -> str:
    """Return the first 16 digits of a commitment, for display on a board."""
    return commitment[:16]
