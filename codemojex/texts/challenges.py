"""Messages about challenges, in which a friend plays the code of a finished game."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from codemojex.play.rooms.challenges import Challenge
from codemojex.texts.buttons import menu
from codemojex.texts.language import Language, Topic, rows
from codemojex.texts.markup import Html


class ChallengeTexts(Topic):
    """The start and the end of a challenge."""

    def challenged(self, challenge: Challenge) -> Html:
        """The reader begins the code that a friend has passed on."""
        name = self._language.name(challenge.name, challenge.player_id)
        result = _did(self._language, {"cracked": challenge.cracked, "guesses": challenge.guesses})
        return self._say("challenge-begins", name=name, result=result)

    def challenge_waits(self) -> Html:
        """Another game of the reader is on."""
        return self._say("challenge-waits")

    def challenge_again(self, payload: str) -> dict[str, Any]:
        """The button that takes the challenge up later."""
        return menu([(self._say("challenge-again"), f"/start {payload}")])


def duel(language: Language, data: Mapping[str, Any]) -> Html:
    """How two did with the same code, to one of them."""
    mine, theirs = data["mine"], data["theirs"]
    name = language.name(data["name"], data["id"])
    ahead = _worth(mine) - _worth(theirs)
    head = "duel-same" if ahead == 0 else "duel-better" if ahead > 0 else "duel-worse"
    return rows(
        language.say(head, name=name),
        language.say("duel-you", result=_did(language, mine)),
        language.say("duel-other", name=name, result=_did(language, theirs)),
    )


def _worth(result: Mapping[str, Any]) -> float:
    """Who cracked it is ahead, then who needed fewer guesses."""
    return 1 / result["guesses"] if result["cracked"] else 0


def _did(language: Language, result: Mapping[str, Any]) -> Html:
    return (
        language.say("duel-cracked", result["guesses"]) if result["cracked"] else language.say("duel-missed")
    )
