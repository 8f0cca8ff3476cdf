"""Map each refusal to its message, in one table keyed by ``reason``."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from datetime import date
from types import MappingProxyType
from typing import Any

from codemojex.game.calendar import MAX_MINUTES, MIN_MINUTES
from codemojex.game.keyboards import CODE_LENGTHS, Keyboard
from codemojex.game.modes import Mode
from codemojex.game.refusals import GameRefused, GameRunning, GuessRefused, NoGame, Repeated, TooLong, Unknown
from codemojex.play.rooms.games import INSTEAD, NEXT
from codemojex.texts import marks
from codemojex.texts.buttons import menu
from codemojex.texts.language import Language, rows
from codemojex.texts.markup import Html, as_html, sanitize
from codemojex.texts.options import name, option_names
from codemojex.texts.steps import step_button

# Renders a refusal in a language, or returns None if there should be no reply.
Renderer = Callable[[Language, Any], Html | None]


def _fixed_message(key: str) -> Renderer:
    return lambda language, _: language.say(key)


def _message_with_code_length(key: str) -> Renderer:
    return lambda language, refusal: language.say(key, places=refusal.places)


def _unknown_symbols(language: Language, refusal: Any) -> Html:
    if len(refusal.found) == 1:
        return language.say("refused-unknown", shown=sanitize(refusal.shown), position=refusal.position)
    return language.say("refused-unknown-many", emojis=_unknown_positions(language, refusal))


def _unknown_positions(language: Language, refusal: Any) -> Html:
    places = [
        language.say("refused-unknown-place", shown=sanitize(symbol), position=position)
        for position, symbol in refusal.found
    ]
    return Html(", ".join(places))


def _too_fast(language: Language, refusal: Any) -> Html | None:
    if not refusal.tell:
        return None
    rate = refusal.per_second
    if rate < 1:
        return language.say("refused-too-slow", round(1 / rate))
    return language.say("refused-too-fast", round(rate))


def _too_many_requests(language: Language, refusal: Any) -> Html | None:
    return language.say("refused-too-much") if refusal.tell else None


def _banned(language: Language, refusal: Any) -> Html | None:
    return language.say("refused-banned") if refusal.tell else None


def _game_running(language: Language, refusal: Any) -> Html:
    if refusal.wanted is None:
        return language.say("refused-game-running")
    return language.say("refused-game-running-alone" if refusal.alone else "refused-game-running-here")


def _bad_option(language: Language, refusal: Any) -> Html:
    return language.say(
        "refused-bad-option",
        option=sanitize(refusal.option),
        levels=_join_words(language, option_names(language, "level")),
        modes=_join_words(language, option_names(language, "mode")),
        themes=", ".join(option_names(language, "theme")),
        least=MIN_MINUTES,
        most=MAX_MINUTES,
    )


def _conflicting_options(language: Language, refusal: Any) -> Html:
    values = {"first": sanitize(refusal.first), "option": sanitize(refusal.option)}
    keys = {
        "level": "refused-one-level",
        "mode": "refused-one-mode",
        "theme": "refused-one-theme",
        "minutes": "refused-one-clock",
    }
    return language.say(keys[refusal.kind], **values)


def _mode_not_coached(language: Language, _: Any) -> Html:
    coached_modes = [name(language, mode) for mode in Mode if mode.spec.coach is not None]
    return language.say("refused-mode-not-coached", modes=_join_words(language, coached_modes))


def _join_words(language: Language, words: Sequence[str]) -> Html:
    *leading_words, last_word = words
    return (
        language.say("refused-words", others=", ".join(leading_words), last=last_word)
        if leading_words
        else as_html(last_word)
    )


def _bad_minutes(language: Language, refusal: Any) -> Html:
    return language.say(
        "refused-bad-minutes", option=sanitize(refusal.option), least=refusal.minimum, most=refusal.maximum
    )


def _unknown_argument(language: Language, refusal: Any) -> Html:
    values = {"command": refusal.command, "argument": sanitize(refusal.argument)}
    if not refusal.known:
        return language.say("refused-unknown-argument", **values)
    return language.say("refused-other-argument", known=", ".join(refusal.known), **values)


def _no_game(language: Language, refusal: Any) -> Html:
    offer = [language.say("refused-daily-paused")] if refusal.daily_paused else []
    return rows(language.say("refused-no-game"), *offer)


def _already_tried(language: Language, refusal: Any) -> Html:
    if refusal.total is not None:
        return language.say("refused-already-tried-points", total=refusal.total)
    if refusal.exact is not None:
        return marks.describe_marks(language, "refused-already-tried", refusal.exact, refusal.misplaced)
    return language.say("refused-already-tried", number=refusal.number)


REFUSAL_RENDERERS: Mapping[str, Renderer] = MappingProxyType(
    {
        "not_six": lambda language, refusal: language.say(
            "refused-not-six", count=refusal.count, places=refusal.places
        ),
        "empty": _message_with_code_length("refused-empty"),
        "too_long": _message_with_code_length("refused-too-long"),
        "not_a_name": lambda language, refusal: language.say(
            "refused-not-a-name", len(refusal.words), names=sanitize(", ".join(refusal.words))
        ),
        "unknown": _unknown_symbols,
        "repeated": lambda language, refusal: language.say(
            "refused-repeated", symbol=refusal.symbol, first=refusal.first, position=refusal.position
        ),
        "no_game": _no_game,
        "forwarded": _fixed_message("refused-forwarded"),
        "game_over": _fixed_message("refused-game-over"),
        "out_of_guesses": lambda language, refusal: language.say("refused-out-of-guesses", refusal.limit),
        "already_tried": _already_tried,
        "too_fast": _too_fast,
        "too_much": _too_many_requests,
        "banned": _banned,
        "not_a_player": _fixed_message("refused-not-a-player"),
        "forgotten": _fixed_message("refused-forgotten"),
        "game_running": _game_running,
        "nothing_to_give_up": _fixed_message("refused-nothing-to-give-up"),
        "not_yours_to_give_up": _fixed_message("refused-not-yours-to-give-up"),
        "bad_option": _bad_option,
        "one_of_a_kind": _conflicting_options,
        "bad_minutes": _bad_minutes,
        "not_filling": lambda language, refusal: language.say(
            "refused-not-filling", refusal.free, count=refusal.count, places=refusal.places
        ),
        "already_solved": _fixed_message("refused-already-solved"),
        "daily_not_given_up": _fixed_message("refused-daily-not-given-up"),
        "vote_counted": lambda language, refusal: language.say(
            "refused-vote-counted", refusal.votes, needed=refusal.needed
        ),
        "no_hints_left": lambda language, refusal: language.say("refused-no-hints-left", refusal.limit),
        "hint_just_given": _fixed_message("refused-hint-just-given"),
        "bad_position": lambda language, refusal: language.say(
            "refused-bad-position", position=sanitize(refusal.position), places=refusal.places
        ),
        "not_one_symbol": lambda language, refusal: language.say(
            "refused-not-one-symbol", count=refusal.count
        ),
        "not_on_keyboard": lambda language, refusal: language.say(
            "refused-not-on-keyboard", shown=sanitize(refusal.shown)
        ),
        "pin_taken": lambda language, refusal: language.say(
            "refused-pin-taken", symbol=refusal.symbol, position=refusal.position
        ),
        "nothing_to_review": _fixed_message("refused-nothing-to-review"),
        "not_coached": lambda language, refusal: language.say(f"refused-not-coached-{refusal.where}"),
        "blind_to_coach": _mode_not_coached,
        "admins_only": _fixed_message("refused-admins-only"),
        "opened_by_admins": _fixed_message("refused-opened-by-admins"),
        "room_not_yours": _fixed_message("refused-room-not-yours"),
        "leaves_race": _fixed_message("refused-leaves-race"),
        "not_a_setting": _fixed_message("refused-not-a-setting"),
        "unknown_argument": _unknown_argument,
        "stale_draft": _fixed_message("refused-stale-draft"),
        "no_such_room": lambda language, refusal: (
            language.say("refused-no-such-room", code=sanitize(refusal.code))
            if refusal.code
            else language.say("refused-no-code")
        ),
        "no_such_challenge": _fixed_message("refused-no-such-challenge"),
        "no_such_game": _fixed_message("button-failed"),
        "not_your_game": _fixed_message("not-your-game"),
        "key_reused": _fixed_message("refused-key-reused"),
        "hint_out_of_order": _fixed_message("refused-hint-out-of-order"),
        "not_in_room": _fixed_message("refused-not-in-room"),
        "review_failed": _fixed_message("refused-review-failed"),
        "private_only": _fixed_message("only-in-private-nameless"),
        "topic_unknown": lambda language, refusal: language.say(
            "refused-topic-unknown", command=Html(f"<code>{as_html(refusal.command)}</code>")
        ),
        "under_maintenance": _fixed_message("maintenance"),
        "code_known": _fixed_message("refused-code-known"),
        "nothing_to_share": _fixed_message("refused-nothing-to-share"),
        "day_over": lambda language, refusal: language.say(
            "refused-day-over", day=language.day(date.fromisoformat(refusal.day))
        ),
    }
)


# The commands to offer as buttons below each refusal; see `step_button`.
NEXT_STEP_COMMANDS: Mapping[str, tuple[str, ...]] = MappingProxyType(
    {
        "no_game": ("new", "daily"),
        "forgotten": ("new", "daily"),
        "game_over": ("new", "daily"),
        "day_over": ("daily",),
        "nothing_to_give_up": ("new", "daily"),
        "game_running": ("board",),
        "already_solved": ("share", "new"),
        "out_of_guesses": ("board",),
        "bad_option": ("new",),
        "bad_minutes": ("new",),
        "no_such_room": ("invite",),
        "not_a_setting": ("settings",),
        "not_a_name": ("rules",),
    }
)


def render_refusal(language: Language, refusal: GuessRefused | GameRefused) -> Html | None:
    """Return the message for a refusal, or None to stay silent, e.g. if a rate-limited player was already warned."""
    return REFUSAL_RENDERERS.get(refusal.reason, _fixed_message("refused-other"))(language, refusal)


def refusal_buttons(
    language: Language, refusal: GuessRefused | GameRefused, *, private: bool = False
) -> dict[str, Any] | None:
    """Return the buttons that suggest a next step after a refusal, or None if there are none."""
    names = NEXT_STEP_COMMANDS.get(refusal.reason, ())
    if private and names[:1] == ("new",):  # there, Play also leads to the daily
        names = ("play",)
    elif not private:  # there, Play means the daily
        names = tuple("race" if name == "new" else name for name in names)
    steps = [step_button(language, name) for name in names]
    if isinstance(refusal, GameRunning) and refusal.wanted is not None:
        label, keyword = ("button-instead", INSTEAD) if refusal.alone else ("button-next", NEXT)
        return menu(steps, [(language.say(label), f"/new {keyword} {refusal.wanted}")])
    if isinstance(refusal, NoGame) and refusal.daily_paused:
        return menu([(language.say("button-resume-daily"), "/daily")], steps)
    return menu(steps) if steps else None


def bad_secret(language: Language, refusal: GuessRefused, keyboard: Keyboard) -> Html:
    """Explain why a secret is invalid on ``keyboard``, given the refusal from parsing it as a guess."""
    match refusal:
        case TooLong():
            return language.say("secret-too-long")
        case Unknown():
            return language.say(
                "secret-unknown",
                len(refusal.found),
                places=_unknown_positions(language, refusal),
                level=keyboard.level,
                theme=keyboard.theme,
                symbols=" ".join(keyboard.chars),
            )
        case Repeated():
            return language.say(
                "secret-repeated", symbol=refusal.symbol, first=refusal.first, position=refusal.position
            )
    return language.say("secret-not-six", count=getattr(refusal, "count", 0), places=keyboard.places)


def bad_length(language: Language, count: int) -> Html:
    """Explain that no level has codes of ``count`` emojis."""
    return language.say("secret-no-length", count=count, least=min(CODE_LENGTHS), most=max(CODE_LENGTHS))
