"""A game's card: its guesses, status line and buttons, within the limits of one message."""

from __future__ import annotations

import re
from datetime import timedelta
from typing import Any

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.local.telegram.entities import parse_html
from codemojex.play.lifecycle.votes import Vote
from codemojex.play.people.languages import LANGUAGES
from codemojex.play.views.cards import CardView
from codemojex.texts import Texts, texts_in
from codemojex.texts.cards import MAX_FEED_LINES
from codemojex.texts.markup import count_entities, fits_in_message, short_name
from codemojex.texts.widths import LINE_WIDTH, text_width
from tests.texts import makers
from tests.texts.makers import visible_text

TEXTS = Texts()
GUESS = "".join(makers.NEAR)


def card_text(card: CardView, minutes: int = 0, **options: Any) -> str:
    """Return a card's visible text, without its collapsed quotes."""
    text = TEXTS.card(card, makers.NOON + timedelta(minutes=minutes), **options).text
    return re.sub(
        r"\n{3,}", "\n\n", visible_text(re.sub("<blockquote.*?</blockquote>", "", text, flags=re.DOTALL))
    )


def labels(card: CardView) -> list[str]:
    """Return a card's button labels, one string per row."""
    keys = TEXTS.card(card, makers.NOON).keys
    return [] if keys is None else [" ".join(each["text"] for each in row) for row in keys["inline_keyboard"]]


def test_a_solo_card_has_a_status_line_and_a_row_for_each_guess() -> None:
    guesses = [makers.line("Ada", n, total=total) for n, total in enumerate((420, 560, 80), 1)]

    text = card_text(makers.card(makers.game(minutes=15), *guesses, draft=("🍎",)), minutes=3)

    assert text == (
        "🔐 Hard level · 9 guesses left\n"
        "⏳ until 12:15 UTC\n"
        "\n"
        f"{GUESS} ▰▰▰▱▱ 420\n"
        f"{GUESS} ▰▰▰▰▱ 560\n"
        f"{GUESS} ▱▱▱▱▱ 80\n"
        "80/600 · 13% · best 560\n"
        "\n"
        "🎯 Your guess: 🍎⬜⬜⬜⬜⬜"
    )


@pytest.mark.parametrize("code", LANGUAGES)
@pytest.mark.parametrize(
    "kind", [{}, {"day": "2026-09-30", "streak": 12}, {"code": "K7QP3M"}, {"challenge": True}]
)
def test_no_line_of_a_heading_wraps_on_a_phone(code: str, kind: dict[str, object]) -> None:
    for level in Level:
        view = makers.card(makers.game(level=level, minutes=15), **kind)

        heading = visible_text(texts_in(code).card(view, makers.NOON).text).partition("\n\n")[0]

        assert [line for line in heading.splitlines() if text_width(line) > LINE_WIDTH] == []


def test_a_group_card_shows_the_time_standings_guesses_and_instructions() -> None:
    players = (makers.row("Ada", hints=1), makers.row("Bob", 6, rank=2))
    card = makers.card(makers.game(minutes=15), makers.line("Bob", 1, 6), player_id=None, players=players)

    assert card_text(card, minutes=3) == (
        "🔐 Hard level · ⏳ until 12:15 UTC\n"
        f"{TEXTS.say('card-legend-classic')}\n"
        "\n"
        "1. Ada · 480/600 · 💡 −60 · 3 guesses\n"
        "2. Bob · 480/600 · 3 guesses\n"
        "\n"
        f"{GUESS} ▰▰▰▱▱ 420 – Bob\n"
        "\n"
        "To guess, tap the buttons, reply with 6 different emojis, or use /guess."
    )


def test_a_room_card_shows_the_standings_of_all_members() -> None:
    players = [
        makers.row("Ada", exact=2, misplaced=1, hints=1),
        makers.row("Bob", 6, rank=2, exact=0, misplaced=3),
    ]
    text = card_text(makers.card(makers.game(Mode.PEGS), code="K7QP3M", players=players, used=1))
    assert "1. Ada · 🟢2 🔶1 · 💡×1 · 3 guesses\n2. Bob · 🟢0 🔶3 · 3 guesses" in text


@pytest.mark.parametrize("code", LANGUAGES)
def test_a_group_card_mentions_the_guess_command_only_in_privacy_mode(code: str) -> None:
    card = makers.card(makers.game(), player_id=None)
    texts = [texts_in(code).card(card, makers.NOON, sees_all=sees).text for sees in (True, False)]
    assert ["/guess" in each for each in texts] == [False, True]


@pytest.mark.parametrize("code", LANGUAGES)
@pytest.mark.parametrize("player_id", [5, None])
def test_a_finished_card_shows_neither_the_code_nor_its_fingerprint(code: str, player_id: int | None) -> None:
    card = makers.card(makers.game(closed=True), player_id=player_id)
    rendered = texts_in(code).card(card, makers.NOON)
    text = visible_text(rendered.text)
    assert "".join(makers.SECRET) not in text  # the ending message shows it
    assert makers.COMMITMENT[:16] not in text
    assert rendered.keys is None


@pytest.mark.parametrize(
    ("mode", "fields", "marks", "words"),
    [
        (Mode.CLASSIC, {"total": 420}, " ▰▰▰▱▱ 420", "420/600 · 70%"),
        (Mode.CLASSIC, {"total": 600}, " 🎉", "That's the code!"),
        (Mode.CLASSIC, {"total": 420, "late": True}, " too late", "already cracked"),
        (Mode.PEGS, {"total": None, "exact": 4, "misplaced": 1}, "  🟢4 🔶1", "4 in the right spot"),
        (Mode.PEGS, {"total": None, "exact": 6, "misplaced": 0}, " 🎉", "That's the code!"),
        (Mode.BLIND, {"total": None}, "", "saved"),
    ],
)
def test_a_guess_row_shows_the_feedback_that_the_mode_reveals(
    mode: Mode, fields: dict[str, Any], marks: str, words: str
) -> None:
    guess = makers.line("Ada", **fields)

    assert f"\n{GUESS}{marks} – Ada\n" in card_text(makers.card(makers.game(mode), guess, player_id=None))
    alone = card_text(makers.card(makers.game(mode), guess, learning=True))
    assert f"\n{GUESS}{marks}\n" in alone
    assert words in alone


def test_a_correct_guess_is_celebrated_unless_it_was_late() -> None:
    over = makers.game(Mode.PEGS, closed=True)
    code = {"total": None, "exact": 6, "misplaced": 0}
    assert card_text(makers.card(over, makers.line("Ada", **code))).rstrip().endswith(f"{GUESS} 🎉")
    assert "already cracked" in card_text(makers.card(over, makers.line("Ada", late=True, **code)))


def test_a_guess_of_four_symbols_shows_its_marks_as_counts() -> None:
    game = makers.game(Mode.PEGS)
    four = makers.line("Ada", total=None, exact=1, misplaced=2, symbols="🍎🍌🍇🍓")
    assert "\n🍎🍌🍇🍓  🟢1 🔶2\n" in card_text(makers.card(game, four))


def test_a_group_card_has_buttons_for_earlier_and_later_pages() -> None:
    assert labels(makers.card(makers.game(), player_id=None))[-1] == "⌫ 🗑 ✅"
    pages = [makers.card(makers.game(), player_id=None, page=page, pages=3) for page in (1, 2, 3)]
    assert [labels(card)[-1] for card in pages] == ["◀ Earlier", "◀ Earlier Later ▶", "Later ▶"]
    over = makers.card(makers.game(closed=True), player_id=None, pages=2)
    assert labels(over) == ["◀ Earlier"]


def test_card_has_no_keyboard_once_the_player_is_out_of_guesses() -> None:
    card = makers.card(makers.game(), makers.line("Ada"), used=12, playing=False)
    assert labels(card) == []
    assert "no guesses left" in card_text(card)
    assert "Your guess" not in card_text(card)


def test_a_group_card_shows_the_votes_to_give_up() -> None:
    card = makers.card(makers.game(), player_id=None, vote=Vote(2, 3))
    assert "2 of 3 votes to give up" in card_text(card)
    assert "give up" not in card_text(makers.card(makers.game(), player_id=None))


def test_card_shows_a_count_of_the_players_who_do_not_fit() -> None:
    crowd = [makers.row(f"P{n}", n, rank=n) for n in range(1, 101)]

    text = card_text(makers.card(makers.game(), player_id=None, players=crowd))

    assert len(re.findall(r"^\d+\. P\d+ ·", text, re.MULTILINE)) == 30
    assert "…and 70 more players" in text


@pytest.mark.slow
@given(name=st.text(min_size=1, max_size=80), code=st.sampled_from(LANGUAGES), mode=st.sampled_from(Mode))
@example(name="\u05d0&&&&" + "@\u0301" * 7, code="ru", mode=Mode.CLASSIC)
@settings(deadline=None)
def test_fifty_guesses_fit_on_a_card_with_any_player_names(name: str, code: str, mode: Mode) -> None:
    feed = [makers.line(name, n, 9_950 + n, exact=1, misplaced=2) for n in range(MAX_FEED_LINES)]
    crowd = [makers.row(name, n, rank=n + 1, exact=1, misplaced=2) for n in range(100)]

    card = makers.card(
        makers.game(mode, minutes=90), *feed, player_id=None, players=crowd, vote=Vote(5, 21), pages=3
    )
    text = texts_in(code).card(card, makers.NOON).text

    assert fits_in_message(text)
    assert visible_text(text).count(GUESS) == MAX_FEED_LINES


@pytest.mark.slow
@given(st.text(max_size=200) | st.text("<>&/@#$.:+a0 \u202e\u0301", max_size=16))
@example("</0")
@example("\u05d0&&&&" + "@\u0301" * 7)
def test_a_short_name_has_no_entities_and_no_unbalanced_bidi_controls(name: str) -> None:
    text, found = parse_html(short_name(name), lambda _: None)

    assert found == []
    assert count_entities(short_name(name)) == 0
    assert len(short_name(name)) <= 36
    assert "\u202e" not in text
    assert text.count("\u2068") == text.count("\u2069") <= 1


@pytest.mark.parametrize(
    ("name", "expected"),
    [("Ada Lovelace", "Ada Lovelace"), ("Ada Lovelace of Ockham", "Ada Lovelace…"), ("&<>", "&<>")],
)
def test_a_short_name_is_truncated_to_twelve_characters(name: str, expected: str) -> None:
    assert visible_text(short_name(name)) == expected
