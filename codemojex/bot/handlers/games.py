"""Handlers for ``/new`` and ``/board``."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from codemojex.bot.commands import AdminLookup, Menu, command
from codemojex.bot.filters import ANYONE
from codemojex.bot.turn import Turn
from codemojex.game.keyboards import THEMES, Level
from codemojex.game.modes import Mode
from codemojex.game.refusals import BadMinutes, BadOption, ConflictingOptions, GameRunning
from codemojex.play.actions import games
from codemojex.play.actions.games import IfRunning, Queued, Resumed, Started
from codemojex.play.actions.types import (
    INSTEAD,
    MAX_MINUTES,
    MIN_MINUTES,
    NEXT,
    GameOptions,
    RequestedOptions,
    Touches,
    option_words,
)
from codemojex.texts import Texts
from codemojex.texts.buttons import menu
from codemojex.texts.options import option

_CHOOSER_ARGUMENT = "?"
_SOLO_ARGUMENT = "solo"
_NUMBER = re.compile(r"[+-]?[0-9]+(?:[.,][0-9]+)?")
_INTEGER = re.compile(r"0*([0-9]{1,4})")


def _touches(arguments: Sequence[str]) -> Touches:
    return Touches.OTHERS if INSTEAD in arguments else Touches.CHAT  # giving up a duel involves the rival


@command(
    "new",
    touches=_touches,
    aliases=["again", "play"],
    menu=Menu.EVERYWHERE,
    order=10,
    admins=AdminLookup.IF_RESTRICTED,
    after_guesses=True,
    completions={"": (tuple(Level), tuple(Mode), tuple(THEMES))},
)
def new(turn: Turn) -> None:
    """Start a game with the given options. With ``?``, offer the levels and modes instead.

    With ``solo``, a member of a friends' room plays alone without leaving it.
    """
    words = [word for word in turn.args if word not in (_CHOOSER_ARGUMENT, INSTEAD, NEXT)]
    is_solo = turn.ctx.actor.private and _CHOOSER_ARGUMENT not in turn.args and _SOLO_ARGUMENT in words
    requested_options = read_options([word for word in words if not (is_solo and word == _SOLO_ARGUMENT)])
    if _CHOOSER_ARGUMENT in turn.args:
        options = games.preview(turn.ctx, requested_options)
        # Edit the message in place only if it is the level chooser, whose buttons are the only ones that pass options
        # with "?". Any other message with a "/new ?" button must not be overwritten.
        send_answer = turn.show if words else turn.reply
        send_answer(
            turn.texts.levels(options), _chooser_buttons(turn.texts, options, shows_modes=bool(words))
        )
        return
    _start(
        turn, requested_options, _running_game_policy(turn), solo=is_solo, by_button=turn.pressed is not None
    )


def play_solo(turn: Turn) -> None:
    """Show the player's solo game, starting one if none is open."""
    _start(turn, RequestedOptions(), IfRunning.RESUME, solo=True, by_button=True)


def _start(
    turn: Turn, requested_options: RequestedOptions, if_running: IfRunning, *, solo: bool, by_button: bool
) -> None:
    try:
        result = games.start(turn.ctx, requested_options, if_running, solo=solo, by_button=by_button)
    except GameRunning as refusal:
        if solo:  # otherwise the refusal's button would start a race in the player's room
            refusal.wanted = f"{_SOLO_ARGUMENT} {refusal.wanted}"
        raise
    match result:
        case Queued(options):
            turn.show(turn.texts.next_level_queued(options.level))
        case Resumed(left_daily=True):
            turn.reply(turn.texts.daily_paused(), turn.texts.daily_paused_button())
        case Started(room=room, left_daily=left_daily, dormant_room=dormant):
            if INSTEAD in turn.args and turn.pressed is not None and room.alone:
                turn.show(turn.texts.game_replaced())
            if left_daily:
                turn.reply(turn.texts.daily_paused(), turn.texts.daily_paused_button())
            if dormant is not None:
                turn.reply(turn.texts.room_dormant(dormant), turn.texts.room_dormant_button())


@command(
    "board",
    touches=Touches.CHAT,
    menu=Menu.GROUPS,
    order=40,
    senders=ANYONE,
    takes_arguments=False,
    after_guesses=True,
)
def board(turn: Turn) -> None:
    """Move the open game's card to the bottom of the chat, or show how the last game ended."""
    finished_board = games.show_board(turn.ctx)
    if finished_board is not None:
        for part in turn.texts.board(finished_board, turn.ctx.now):
            turn.reply(part)
        offer_paused_daily(turn)


def offer_paused_daily(turn: Turn) -> bool:
    """Offer a player who has no game in progress the daily that they paused. Return False if there is none."""
    if is_paused := games.has_unfinished_daily(turn.ctx):
        turn.reply(turn.texts.say("refused-daily-paused"), turn.texts.daily_paused_button())
    return is_paused


def is_button_older_than_game(turn: Turn) -> bool:
    """Return whether the command came from a button that was shown before the open game began."""
    game = None if turn.pressed is None else games.current(turn.ctx)
    return game is not None and turn.is_button_older_than(game.opened_at)


def _running_game_policy(turn: Turn) -> IfRunning:
    if list(turn.args) == [_SOLO_ARGUMENT]:
        return IfRunning.RESUME
    flags = IfRunning.REFUSE
    if NEXT in turn.args:
        flags |= IfRunning.QUEUE
    if INSTEAD in turn.args and not turn.forwarded and not is_button_older_than_game(turn):
        flags |= IfRunning.GIVE_UP
    if turn.pressed is not None:  # "Play" resumes the open game; a level button replaces it if unplayed
        flags |= IfRunning.REPLACE_UNPLAYED if turn.args else IfRunning.RESUME
    return flags


def _chooser_buttons(texts: Texts, options: GameOptions, *, shows_modes: bool) -> dict[str, Any]:
    """Return a button to start each level, and then More or a button to switch to each other mode."""
    levels = [
        (texts.level_name(level), f"/new {option_words(replace(options, level=level))}") for level in Level
    ]
    modes = [
        (texts.mode_button(mode), f"/new {_CHOOSER_ARGUMENT} {option_words(replace(options, mode=mode))}")
        for mode in Mode
        if mode is not options.mode
    ]
    more = texts.say("card-more"), f"/new {_CHOOSER_ARGUMENT} {option_words(options)}"
    return menu(levels[:3], levels[3:], modes if shows_modes else [more])


def read_options(words: Sequence[str]) -> RequestedOptions:
    """Parse the options of ``/new``, in any order.

    Raises:
        BadOption: a word is not an option.
        ConflictingOptions: two words give the same option different values.
        BadMinutes: a number is not a valid time limit.
    """
    values: dict[str, Any] = {}
    first_word_by_kind: dict[str, str] = {}
    for word in words:
        kind, value = _read_option(word)
        if values.setdefault(kind, value) != value:
            raise ConflictingOptions(kind, first_word_by_kind[kind], word)
        first_word_by_kind.setdefault(kind, word)
    return RequestedOptions(**values)


def _read_option(word: str) -> tuple[str, object]:
    if _NUMBER.fullmatch(word):
        return "minutes", _read_minutes(word)
    match option(word):
        case "level", value:
            return "level", Level(value)
        case "mode", value:
            return "mode", Mode(value)
        case "theme", value:
            return "theme", value
    raise BadOption(word)


def _read_minutes(number: str) -> int:
    integer = _INTEGER.fullmatch(number)
    minutes = int(integer[1]) if integer else 0
    if not MIN_MINUTES <= minutes <= MAX_MINUTES:
        raise BadMinutes(number, MIN_MINUTES, MAX_MINUTES)
    return minutes
