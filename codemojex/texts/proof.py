"""Replies to `/verify`, with instructions for checking a game's commitment."""

from __future__ import annotations

from codemojex.game import secret
from codemojex.play.rooms.games import GameView
from codemojex.texts.language import TextsMixin, join_paragraphs
from codemojex.texts.markup import Html

_SEPARATOR = "\\036"  # U+001E as an octal escape, which every printf supports


class ProofTexts(TextsMixin):
    """The reply to ``/verify``."""

    def verify(self, finished_game: GameView | None, running_game: GameView | None = None) -> Html:
        """Prove that the code of ``finished_game`` never changed, and show the full commitment of ``running_game``.

        Raises:
            ValueError: ``finished_game`` is still open.
        """
        if finished_game is None and running_game is None:
            return self._say("verify-nothing")
        return join_paragraphs(
            "" if finished_game is None else self._proof(finished_game),
            "" if running_game is None else self._say("verify-running", commitment=running_game.commitment),
        )

    def _proof(self, game: GameView) -> Html:
        if game.secret is None or game.nonce is None:
            raise ValueError("an open game cannot be verified")
        is_valid = secret.verify(game.secret, game.nonce, game.commitment)
        return join_paragraphs(
            self._say("verify-kept" if is_valid else "verify-broken"),
            self._say(
                "verify-code", symbols="".join(game.secret), nonce=game.nonce, commitment=game.commitment
            ),
            self._say("verify-hand", command=verify_command(game.secret, game.nonce)),
        )


def verify_command(symbols: tuple[str, ...], nonce: str) -> str:
    """Return a shell command that prints the commitment."""
    return f"printf '{_SEPARATOR.join([*symbols, nonce])}' | sha256sum"
