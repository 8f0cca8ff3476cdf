"""Messages about challenges, rematches and the running score between two rivals."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from codemojex.game.duels import DuelResult, DuelScore, Outcome, outcome
from codemojex.play.friends.rivalries import Rivalry
from codemojex.play.outbox import payloads
from codemojex.play.rooms.challenges import Challenge
from codemojex.texts import scores
from codemojex.texts.buttons import menu
from codemojex.texts.deep_links import game_payload
from codemojex.texts.language import TextsMixin, join_paragraphs, rows
from codemojex.texts.markup import Html
from codemojex.texts.names import full_names

_HEADLINES = {Outcome.WON: "duel-won", Outcome.LOST: "duel-lost", Outcome.DRAWN: "duel-drawn"}


class ChallengeTexts(TextsMixin):
    """Messages about challenges, duel results and rematches.

    The ``id`` and ``name`` in a notice's data identify the reader's rival.
    """

    def challenged(self, challenge: Challenge) -> Html:
        """Announce that the reader has started a friend's challenge, and show the result to beat."""
        name = self._language.name(challenge.name, challenge.player_id)
        return rows(self._say("challenge-begins", name=name), self._result_to_beat(challenge.result))

    def challenge_postponed(self) -> Html:
        """Ask the reader to finish their open game first."""
        return self._say("challenge-waits")

    def start_challenge_button(self, command: str, hidden_game_id: int | None = None) -> dict[str, Any]:
        """Return the button that starts a postponed challenge.

        Args:
            hidden_game_id: the game to finish first, if its card does not follow. It then gets a button too.
        """
        start_row = [(self._say("challenge-again"), command)]
        if hidden_game_id is None:
            return menu(start_row)
        return menu([(self._say("step-resume"), f"/start {game_payload(hidden_game_id)}")], start_row)

    def duel(self, data: payloads.Duel) -> Html:
        """Compare the two players' results. Notices written by version 0.1.0 lack the hint counts and the score."""
        own_result, rival_result, name = (
            DuelResult(**data["mine"]),
            DuelResult(**data["theirs"]),
            self._rival_name(data),
        )
        comparison = rows(
            self._say(_HEADLINES[outcome(own_result, rival_result)], name=name),
            self._say("duel-you", result=self._duel_result(own_result)),
            self._say("duel-other", name=name, result=self._duel_result(rival_result)),
        )
        return join_paragraphs(
            comparison, self._duel_score(name, DuelScore(**data["score"])) if "score" in data else ""
        )

    def rematch_started(self, rivalry: Rivalry) -> Html:
        """Explain that the reader plays first in the rematch."""
        return self._say("rematch-started", name=self._language.name(rivalry.name, rivalry.rival_id))

    def rematch_pending(self, rivalry: Rivalry) -> Html:
        """Explain that it is the rival's turn."""
        return self._say("rematch-pending", name=self._language.name(rivalry.name, rivalry.rival_id))

    def rematch_sent(self, data: payloads.Person) -> Html:
        """Confirm that the reader's code has gone to the rival."""
        return self._say("rematch-sent", name=self._rival_name(data))

    def rematch_offered(self, data: payloads.Rematch) -> Html:
        """Invite the reader to play the code that the rival has just finished."""
        heading = self._say("rematch-offered", name=self._rival_name(data))
        return rows(heading, self._result_to_beat(DuelResult(**data["theirs"])))

    def rematch_button(
        self, kind: str, data: Mapping[str, Any], game_id: int | None
    ) -> dict[str, Any] | None:
        """Return the button below a ``duel`` or ``rematch`` notice; None if the rival's data has been deleted."""
        if game_id is None or data["id"] < 0:
            return None
        return menu(
            [(self._say("rematch-button" if kind == "duel" else "rematch-accept"), f"/rematch {game_id}")]
        )

    def rivals(self, rivalries: Sequence[Rivalry]) -> Html:
        """List the reader's score against each recent rival."""
        names = full_names(self._language, (rivalry.rival for rivalry in rivalries))
        scores = [self._duel_score(names[rivalry.rival_id], rivalry.score) for rivalry in rivalries]
        return rows(self._say("rivals"), *scores or [self._say("rivals-none")])

    def rivals_buttons(self, rivalries: Sequence[Rivalry]) -> dict[str, Any]:
        """Return a Rematch button for each rival, and a Back button."""
        names = full_names(self._language, (rivalry.rival for rivalry in rivalries))
        buttons = [
            [(self._say("rematch-with", name=names[rivalry.rival_id]), f"/rematch {rivalry.last_duel}")]
            for rivalry in rivalries
        ]
        return menu(*buttons, [(self._say("played-back"), "/stats")])

    def _rival_name(self, data: payloads.Person) -> Html:
        return self._language.name(data["name"], data["id"])

    def _result_to_beat(self, result: DuelResult) -> Html:
        if not result.cracked:
            return self._say("challenge-uncracked")
        return self._say("challenge-to-beat", result=self._duel_result(result))

    def _duel_result(self, result: DuelResult) -> Html:
        if not result.cracked:
            return self._say("duel-missed")
        return scores.in_words(self._language, result.guesses, result.hints)

    def _duel_score(self, name: Html, score: DuelScore) -> Html:
        line = self._say("duel-score", won=score.won, lost=score.lost, name=name)
        return self._say("duel-draws", score.drawn, score=line) if score.drawn else line
