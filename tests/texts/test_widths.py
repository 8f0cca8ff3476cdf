"""Widths of text and buttons. The labels and what became of them were observed in Telegram Desktop 5.7."""

from __future__ import annotations

import pytest

from codemojex.texts.widths import label_fits, shown_label, text_width


@pytest.mark.parametrize(
    ("label", "columns", "shown"),
    [
        ("↩️ Last guess", 3, "↩️ Last gue…"),
        ("💡 Подсказка", 3, "💡 Подсказ…"),
        ("📅 Сегодняшняя загадка", 2, "📅 Сегодняшняя за…"),
    ],
)
def test_a_label_is_cut_where_the_client_cuts_it(label, columns, shown):
    assert shown_label(label, columns) == shown
    assert label_fits(label, columns - 1)


@pytest.mark.parametrize(
    ("label", "columns"), [("💡 Hint", 3), ("⋯ More", 3), ("Friends & groups", 2), ("🍎", 6)]
)
def test_a_label_that_fits_is_shown_whole(label, columns):
    assert shown_label(label, columns) == label


def test_accents_and_invisible_characters_take_no_room():
    assert text_width("\u2068Opção\u2069 ↩️") == text_width("Opcao 🍎")
