"""The message that announces the end of a game: the cause, the winner, the code and what to do next."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import date
from typing import Any, cast

from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode, feedback
from codemojex.game.par import par_for
from codemojex.game.scoring import max_points
from codemojex.play.outbox import payloads
from codemojex.play.results.periods import GROUP_ROOM_KINDS
from codemojex.play.rooms.games import NEXT, EndReason
from codemojex.play.rooms.rooms import RoomKind
from codemojex.texts import marks, options
from codemojex.texts.buttons import menu
from codemojex.texts.language import Language, rows
from codemojex.texts.markup import Html

# These end reasons have a different headline when several people played.
_MULTIPLAYER_REASONS = frozenset({EndReason.GAVE_UP, EndReason.OUT_OF_GUESSES})

Button = tuple[str, str]


def render_ending(language: Language, data: payloads.Ending) -> Html:
    """Announce the end of a game: the outcome, par, the code, the reader's result and their daily streak.

    The rating is left out on purpose, because a slow win can lower it.

    Args:
        data: the notice's payload. If an earlier release wrote it, it may lack ``level``, ``game``, ``of``,
            ``hints`` and ``room``. A missing ``room`` means a solo game.
    """
    own_result, streak = _own_result(language, data), data.get("streak")
    return rows(
        _headline(language, data),
        *_par(language, data),
        language.say("ended-code", symbols="".join(data["secret"])),
        *([" ".join(own_result)] if own_result else []),
        *([language.say("ended-streak", streak)] if streak else []),
        *([language.say("ended-next")] if data.get("next") else []),
    )


def _par(language: Language, data: payloads.Ending) -> list[Html]:
    """Compare the reader's win with par, counting each hint as a guess. A win over par only states par."""
    if not data["you_won"] or data.get("level") not in list(Level) or _room_kind(data) is RoomKind.DAILY:
        return []
    guesses_used = None if data.get("lost_duel") else data["guesses"] + data.get("hints", 0)
    return par_lines(language, Level(data["level"]), Mode(data["mode"]), guesses_used)


def par_lines(language: Language, level: Level, mode: Mode, guesses_used: int | None) -> list[Html]:
    """Return a line that compares a win with par, if there is one. With None for ``guesses_used``, only state par."""
    par = par_for(level, mode)
    if par is None:
        return []
    if guesses_used is None or guesses_used > par:
        return [language.say("ended-par", par)]
    return [language.say("ended-par-beaten" if guesses_used < par else "ended-par-matched", par)]


def with_hints(language: Language, result: str, hints: int) -> Html:
    """Append the number of hints to a result, if any were used."""
    return Html(f"{result} {language.say('share-hints', hints)}" if hints else result)


def _room_kind(data: payloads.Ending) -> RoomKind:
    return RoomKind(data.get("room", RoomKind.PRIVATE))


def _own_result(language: Language, data: payloads.Ending) -> list[Html]:
    """Describe the reader's best guess and rank, unless they won."""
    if not data["best"] or data["you_won"]:
        return []
    parts = _best_guess(language, data)
    if data.get("rank") and data["of"] > 1:
        parts.append(language.say("ended-rank", rank=language.say("rank", data["rank"], of=data["of"])))
    return parts


def _best_guess(language: Language, data: payloads.Ending) -> list[Html]:
    """Describe the reader's best guess. Notices written by earlier releases contain only points."""
    mode = Mode(data["mode"])
    visible_feedback = feedback(mode, data["best"], data.get("exact"), data.get("misplaced"), over=True)
    if visible_feedback.exact is not None:
        return [
            marks.describe_marks(language, "ended-best", visible_feedback.exact, visible_feedback.misplaced)
        ]
    if not mode.spec.ranks_by_points:
        return []
    return [language.say("ended-best", best=data["best"], most=max_points(len(data["secret"])))]


def _headline(language: Language, data: payloads.Ending) -> Html:
    kind, reason = _room_kind(data), data["reason"]
    if kind is RoomKind.DAILY:
        return _daily_headline(language, data)
    if data["you_won"]:
        key = "ended-you-cracked" if data.get("lost_duel") else "ended-you-won"
        return with_hints(language, language.say(key, data["guesses"]), data.get("hints", 0))
    if reason == "cracked":
        return language.say("ended-other-won", winner=_winner_name(language, data))
    key = f"ended-{reason.replace('_', '-')}"
    if kind is not RoomKind.PRIVATE and reason in _MULTIPLAYER_REASONS:
        key += "-together"
    return language.say(key if language.has_message(key) else "ended-over")


def _daily_headline(language: Language, data: payloads.Ending) -> Html:
    headline = language.say("ended-daily", day=language.day(date.fromisoformat(cast(str, data["day"]))))
    if data["you_won"]:  # only earlier releases send this message to the winner
        return Html(f"{headline} {language.say('ended-daily-you')}")
    return headline  # the winner is not named, because they have not agreed to be shown to strangers


def _winner_name(language: Language, data: payloads.Ending) -> Html:
    return language.name(data["winner"], cast(int, data["winner_id"]))


def buttons(language: Language, data: payloads.Ending, share_buttons: Sequence[Button]) -> dict[str, Any]:
    """Return the buttons under an ending: the next game, share, review and, in a friends' room, compare and solo.

    Args:
        share_buttons: the Share button. It is omitted if the reader has nothing to share.
    """
    say, kind = language.say, _room_kind(data)
    if kind is RoomKind.DAILY:
        return menu(
            [(say("step-daily"), "/daily"), (say("step-top"), "/top")],
            share_buttons if data["you_won"] else [],
        )
    participation_count = data.get("of", 1) if kind in GROUP_ROOM_KINDS else data["guesses"]
    review_button = (say("step-coach"), f"/coach {data['game']}" if "game" in data else "/coach")
    result_buttons = [*share_buttons, review_button] if Mode(data["mode"]).spec.coach else share_buttons
    return menu(
        *_next_game_rows(language, data),
        result_buttons if participation_count else [],
        [(say("step-compare"), "/friends")] if kind is RoomKind.LINK else [],
        [(say("step-solo"), "/new solo")] if kind is RoomKind.LINK else [],
    )


def _next_game_rows(language: Language, data: payloads.Ending) -> list[list[Button]]:
    """Return the rows of buttons that start a game. The first is the suggested level, if any, or else Play again."""
    play_again_buttons: list[Button] = [] if data.get("next") else [(language.say("step-again"), "/new")]
    level_buttons = _level_buttons(language, data)
    if next_level := data.get("next_level"):
        command = f"/new {next_level}"
        label = language.say("step-next-level", level=options.name(language, next_level).capitalize())
        other_buttons = [button for button in level_buttons if button[1] != command]
        return [[(label, command)], [*play_again_buttons, *other_buttons]]
    return (
        [play_again_buttons, level_buttons]
        if len(level_buttons) > 1
        else [play_again_buttons + level_buttons]
    )


def _level_buttons(language: Language, data: payloads.Ending) -> list[Button]:
    """Return a button for the level below the game's and one for the level above, where they exist."""
    levels = list(Level)
    if data.get("level") not in levels:
        return []
    index = levels.index(Level(data["level"]))
    queue_suffix = (
        f" {NEXT}" if data.get("next") else ""
    )  # the next round may start before the button is pressed
    return [
        (language.say(key, level=options.name(language, level).capitalize()), f"/new {level}{queue_suffix}")
        for key, neighbour in (
            ("step-level-down", levels[:index][-1:]),
            ("step-level-up", levels[index + 1 :][:1]),
        )
        for level in neighbour
    ]
