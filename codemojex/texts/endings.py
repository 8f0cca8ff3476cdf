"""The message that announces the end of a game: the cause, the winner, the code and what to do next."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import date
from typing import Any

from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode, feedback
from codemojex.game.scoring import crack
from codemojex.play.rooms.games import EndReason
from codemojex.play.rooms.rooms import RoomKind
from codemojex.texts import marks
from codemojex.texts.buttons import menu
from codemojex.texts.language import Language, rows
from codemojex.texts.markup import Html, folded

# Causes that are told otherwise to several players.
_TOGETHER = frozenset({EndReason.GAVE_UP, EndReason.OUT_OF_GUESSES})


def ended(language: Language, data: Mapping[str, Any]) -> Html:
    """The end of a game, as the reader is told it.

    Args:
        data: ``room`` is the kind of room the game was played in, and a daily has its ``day``; a notice of an
            earlier version has neither, and was for somebody who played alone.
    """
    head = Html(" ".join([_headline(language, data), *_mine(language, data)]))
    code = language.say("ended-code", symbols="".join(data["secret"]))
    soon = [language.say("ended-next")] if data.get("next") else []
    return rows(head, code, *soon, folded(language.say("ended-proof", nonce=data["nonce"])))


def _kind(data: Mapping[str, Any]) -> RoomKind:
    return RoomKind(data.get("room", RoomKind.PRIVATE))


def _mine(language: Language, data: Mapping[str, Any]) -> list[Html]:
    """How the reader did, where the headline does not say it."""
    if not data["best"] or data["you_won"]:
        return []
    said = [_best(language, data)]
    if data.get("rank") and data["of"] > 1:
        said.append(language.say("ended-rank", rank=language.say("rank", data["rank"], of=data["of"])))
    return said


def _best(language: Language, data: Mapping[str, Any]) -> Html:
    """Describe the reader's best guess. Notices written by earlier releases contain only points."""
    shown = feedback(Mode(data["mode"]), data["best"], data.get("exact"), data.get("misplaced"), over=True)
    if shown.exact is not None:
        return marks.in_words(language, "ended-best", shown.exact, shown.misplaced)
    return language.say("ended-best", best=data["best"], most=crack(len(data["secret"])))


def _headline(language: Language, data: Mapping[str, Any]) -> Html:
    kind, reason = _kind(data), data["reason"]
    if kind is RoomKind.DAILY:
        return _daily(language, data)
    if data["you_won"]:
        return language.say("ended-you-won", data["guesses"])
    if reason == "cracked":
        return language.say("ended-other-won", winner=_winner(language, data))
    key = f"ended-{reason.replace('_', '-')}"
    if kind is not RoomKind.PRIVATE and reason in _TOGETHER:
        key += "-together"
    return language.say(key if language.knows(key) else "ended-over")


def _daily(language: Language, data: Mapping[str, Any]) -> Html:
    over = language.say("ended-daily", day=language.day(date.fromisoformat(data["day"])))
    if data["you_won"]:
        return Html(f"{over} {language.say('ended-daily-you')}")
    if data["winner_id"] is None:
        return over
    return Html(f"{over} {language.say('ended-daily-first', winner=_winner(language, data))}")


def _winner(language: Language, data: Mapping[str, Any]) -> Html:
    return language.name(data["winner"], data["winner_id"])


def steps(language: Language, data: Mapping[str, Any], share: Sequence[tuple[str, str]]) -> dict[str, Any]:
    """What to do next, as buttons: play again, a level up for who has won, show it to friends, ask the coach."""
    if _kind(data) is RoomKind.DAILY:
        return menu([(language.say("step-daily"), "/daily"), (language.say("step-top"), "/top")], share)
    play = [] if data.get("next") else [(language.say("step-again"), "/new")]
    level = _above(data.get("level"))
    if play and data["reason"] == "cracked" and level is not None:
        play.append((language.say("step-level-up"), f"/new {level}"))
    coach = f"/coach {data['game']}" if "game" in data else "/coach"  # a notice of an earlier version
    return menu(play, share, [(language.say("step-coach"), coach)])


def _above(level: str | None) -> Level | None:
    """The next level; None above the last, and of a notice of an earlier version."""
    levels = list(Level)
    if level not in levels:
        return None
    return next(iter(levels[levels.index(Level(level)) + 1 :]), None)
