"""An instance of every refusal. Those that quote a player get the most hostile input possible."""

from __future__ import annotations

import inspect

from codemojex.game import refusals
from codemojex.game.refusals import GameRefused, GuessRefused
from tests.texts import makers

_WITHOUT_ARGUMENTS = [
    kind()
    for _, kind in inspect.getmembers(refusals, inspect.isclass)
    if kind not in (GuessRefused, GameRefused) and "__init__" not in vars(kind)
]

SAMPLE_REFUSALS: list[GuessRefused | GameRefused] = [
    *_WITHOUT_ARGUMENTS,
    refusals.WrongLength(7, 6),
    refusals.Empty(4),
    refusals.NoGame(),
    refusals.NoGame(daily_paused=True),
    refusals.NotASetting("<b>", ("level",)),
    refusals.TooLong(4_000, 256, 5),
    refusals.Unknown(((3, "🥝"),)),
    refusals.Unknown(tuple((n, "<" * 8 + "…") for n in range(1, 7))),
    refusals.Repeated(4, 1, "🍎"),
    refusals.NotAName(["<b>" * 90]),
    refusals.NotAName(["orange", "\u202e@ada"] * 9),
    refusals.OutOfGuesses(12),
    refusals.AlreadyTried(3),
    refusals.AlreadyTried(3, total=480),
    refusals.AlreadyTried(3, exact=2, misplaced=1),
    refusals.TooFast(1.0, tell=True),
    refusals.TooManyRequests(tell=True),
    refusals.Banned(tell=True),
    refusals.GameRunning(makers.NOON),
    *(refusals.GameRunning(makers.NOON, "hard pegs fruit", alone=alone) for alone in (True, False)),
    refusals.BadOption("<i>\u202e&" * 10),
    refusals.ConflictingOptions("level", "easy", "hard"),
    refusals.ConflictingOptions("mode", "pegs", "blind"),
    refusals.ConflictingOptions("theme", "fruit", "food"),
    refusals.ConflictingOptions("minutes", "10", "20"),
    refusals.WrongLengthWithPins(4, 6, 3),
    refusals.WrongLengthWithPins(4, 6, 0),
    refusals.VoteCounted(2, 3),
    refusals.NoHintsLeft(2),
    refusals.NotCoached("daily"),
    refusals.NotCoached("link"),
    refusals.NotCoached("group"),
    refusals.BadPosition("<" * 200, 6),
    refusals.NotOneSymbol(2),
    refusals.NotOnKeyboard("<b>&\u202e"),
    refusals.PinTaken("🍎", 2),
    refusals.UnknownArgument("/stats", "<b>@ada" * 20),
    refusals.UnknownArgument("/top", "<b>\u202e", ("today", "all")),
    refusals.NoSuchRoom("</code>" * 50),
    refusals.LeavesRace(7),
    refusals.TopicUnknown("/new </code>"),
    refusals.NoSuchChallenge("x"),
    refusals.DayOver("2026-11-29"),
    refusals.BadMinutes("9" * 4_000, 1, 1_440),
]
