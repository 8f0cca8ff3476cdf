"""The message that announces the end of a game: the cause, the winner, the code and what to do next."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import date
from typing import Any, cast

from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode, feedback
from codemojex.game.names import with_number
from codemojex.game.par import par_for
from codemojex.game.scoring import max_points
from codemojex.play.outbox import payloads
from codemojex.play.results.periods import GROUP_ROOM_KINDS
from codemojex.play.rooms.games import NEXT, EndReason
from codemojex.play.rooms.rooms import RoomKind
from codemojex.texts import marks, options, scores
from codemojex.texts.buttons import menu
from codemojex.texts.language import Language, rows
from codemojex.texts.markup import Html, looks_blank
from codemojex.texts.steps import step_button

# These end reasons have a different headline when several people played.
_MULTIPLAYER_REASONS = frozenset({EndReason.GAVE_UP, EndReason.OUT_OF_GUESSES})
_MAX_OTHER_BUTTONS = 2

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
        *([language.say("daily-next-now")] if _room_kind(data) is RoomKind.DAILY else []),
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
        return scores.win_headline(language, key, data["guesses"], data.get("hints", 0))
    if reason == "cracked":
        return language.say("ended-other-won", winner=_winner_name(language, data))
    if data.get("by_operator"):
        return language.say("ended-by-operator")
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
    name = language.name(data["winner"], cast(int, data["winner_id"]))
    if looks_blank(data["winner"] or ""):  # nameless players are told apart by their ids
        return name
    return Html(with_number(name, data.get("winner_number", 1)))


def buttons(language: Language, data: payloads.Ending, share_buttons: Sequence[Button]) -> dict[str, Any]:
    """Return the buttons under an ending: the main one, at most two others, and after a group's race the daily.

    Args:
        share_buttons: the Share button. It is omitted if the reader has nothing to share.
    """
    main_button, *other_buttons = _next_steps(language, data, share_buttons)
    daily_row = [step_button(language, "post")] if _room_kind(data) in GROUP_ROOM_KINDS else []
    return menu([main_button], other_buttons[:_MAX_OTHER_BUTTONS], daily_row)


def _next_steps(language: Language, data: payloads.Ending, share_buttons: Sequence[Button]) -> list[Button]:
    """Return what the reader can do next, most important first."""
    say, kind = language.say, _room_kind(data)
    if kind is RoomKind.DAILY:
        return [(say("step-daily"), "/daily"), *(share_buttons if data["you_won"] else [])]
    play_again_button = say("step-again"), "/new"
    if kind is RoomKind.LINK:
        return [play_again_button, (say("step-compare"), "/friends"), (say("step-solo"), "/new solo")]
    review_command = f"/coach {data['game']}" if "game" in data else "/coach"
    review_buttons = [(say("step-coach"), review_command)] if Mode(data["mode"]).spec.coach else []
    if kind in GROUP_ROOM_KINDS:
        game_buttons = [
            *([] if data.get("next") else [play_again_button]),
            *_group_level_buttons(language, data),
        ]
        return [*game_buttons, *([*share_buttons, *review_buttons] if data.get("of", 1) else [])]
    game_buttons = [*_suggested_level_buttons(language, data), play_again_button]
    if data.get("daily_unplayed"):
        game_buttons = [(say("step-todays-puzzle"), "/daily"), game_buttons[0]]
    result_buttons = (
        [*share_buttons, *review_buttons] if data["you_won"] else [*review_buttons, *share_buttons]
    )
    return [*game_buttons, *(result_buttons if data["guesses"] else [])]


def _suggested_level_buttons(language: Language, data: payloads.Ending) -> list[Button]:
    """Return the button for the level that a solo game's result suggests, if any."""
    suggestions = {"step-level-up": data.get("next_level"), "step-level-down": data.get("easier_level")}
    return [_level_button(language, key, level) for key, level in suggestions.items() if level]


def _group_level_buttons(language: Language, data: payloads.Ending) -> list[Button]:
    """Return the button for the level above after a win, and otherwise for the level below, if there is one."""
    levels = list(Level)
    if data.get("level") not in levels:
        return []
    index = levels.index(Level(data["level"]))
    goes_up = data["reason"] == EndReason.CRACKED and index < len(levels) - 1
    if not goes_up and index == 0:
        return []
    key, level = ("step-level-up", levels[index + 1]) if goes_up else ("step-level-down", levels[index - 1])
    label, command = _level_button(language, key, level)
    # The next round may start before the button is pressed.
    return [(label, f"{command} {NEXT}" if data.get("next") else command)]


def _level_button(language: Language, key: str, level: str) -> Button:
    return language.say(key, level=options.name(language, level).capitalize()), f"/new {level}"
