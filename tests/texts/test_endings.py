"""The message that ends a game: par, the streak, its buttons, and that a win is never shown with a penalty."""

from __future__ import annotations

import random
import re
from itertools import product
from typing import Any

import pytest

from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.game.par import par_for
from codemojex.play.people.languages import LANGUAGES
from codemojex.play.rooms.rooms import RoomKind
from codemojex.texts import texts_in
from codemojex.texts.markup import to_plain_text
from tests.support.wording import has_message, message_text
from tests.texts import makers

_PENALTY = re.compile(r"[−–-]\s?\d|[📉🔻❌🏳🏁]")
_OPTIONAL_FIELDS = ("level", "game", "of", "room", "hints", "exact", "misplaced", "streak", "next_level")
_EASY = {"mode": "pegs", "level": "easy"}


def ending_text(**changes: Any) -> str:
    return to_plain_text(texts_in("en").notice("ended", makers.ended(**changes)))


def button_commands(**changes: Any) -> list[list[str]]:
    markup = texts_in("en").buttons("ended", makers.ended(game=7, **changes), 7)
    return [[button["callback_data"] for button in row] for row in markup["inline_keyboard"]]


@pytest.mark.slow
@pytest.mark.parametrize("language", LANGUAGES)
def test_no_ending_of_a_won_game_shows_a_penalty(language: str) -> None:
    rng, texts = random.Random(language), texts_in(language)
    for mode, level, room, _ in product(Mode, Level, RoomKind, range(12)):
        in_group = room in (RoomKind.GROUP, RoomKind.TOPIC)
        data = makers.ended(
            mode=mode,
            level=level,
            room=room,
            day="2026-11-29" if room is RoomKind.DAILY else None,
            you_won=not in_group,
            best=None if in_group else 100 * level.places,
            guesses=0 if in_group else rng.randint(1, level.guesses),
            hints=rng.randint(0, 2),
            streak=rng.randint(0, 30),
            lost_duel=room is RoomKind.PRIVATE and rng.random() < 0.3,
        )
        if rng.random() < 0.5:  # as an earlier release wrote it
            data = {key: data[key] for key in data if key not in _OPTIONAL_FIELDS or rng.random() < 0.5}
        text = texts.notice("ended", data)

        assert not _PENALTY.search(to_plain_text(text)), text
        assert texts.notice("ended", data | {"rating": 1_458, "moved": rng.randint(-80, 80)}) == text


@pytest.mark.parametrize(
    ("over_par", "hints", "key"),
    [
        (-1, 0, "ended-par-beaten"),
        (0, 0, "ended-par-matched"),
        (-1, 1, "ended-par-matched"),
        (3, 2, "ended-par"),
    ],
)
def test_a_win_is_compared_with_par_and_a_hint_counts_as_a_guess(over_par: int, hints: int, key: str) -> None:
    par = par_for(Level.EASY, Mode.PEGS)

    lines = ending_text(**_EASY, guesses=par + over_par, hints=hints).splitlines()

    hint_note = ["", " + 1 hint", " + 2 hints"][hints]
    assert lines[:2] == [
        f"🏆 You cracked it in {par + over_par} guesses{hint_note}!",
        message_text(key, n=par),
    ]


@pytest.mark.parametrize(
    "changes", [{"mode": "blind"}, {"room": "group", "you_won": False}, {"you_won": False, "reason": "clock"}]
)
def test_par_is_left_out_in_blind_mode_in_groups_and_after_a_loss(changes: dict[str, Any]) -> None:
    assert "⛳" in ending_text(**_EASY)
    assert "⛳" not in ending_text(**_EASY | changes)


def test_an_old_notice_without_marks_shows_no_points_in_marks_mode() -> None:
    lost_game = {"you_won": False, "reason": "gave_up", "best": 480}

    assert has_message(ending_text(**lost_game, mode="classic"), "ended-best", best=480)
    assert "480" not in ending_text(**lost_game, mode="pegs")


def test_the_next_level_is_the_first_button_only_when_it_is_suggested() -> None:
    assert button_commands(**_EASY, next_level="normal")[:2] == [["/new normal"], ["/new", "/share 7"]]
    assert button_commands(**_EASY)[0] == ["/new"]


@pytest.mark.parametrize("room", list(RoomKind))
def test_only_a_friends_room_offers_to_compare_dailies(room: RoomKind) -> None:
    assert any("/friends" in row for row in button_commands(room=room)) is (room is RoomKind.LINK)
