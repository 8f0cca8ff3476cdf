"""Widths of text and buttons. The labels and what became of them were observed in Telegram Desktop 5.7."""

from __future__ import annotations

import pytest

from codemojex.texts.buttons import arrange_in_rows, split_to_fit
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


@pytest.mark.parametrize(
    ("labels", "sizes"),
    [
        (["💡 Hint", "⋯ More", "🍎"], [3]),
        (["↩️ Last guess", "💡 Hint", "⋯ More"], [1, 2]),
        (["💡 Hint", "⋯ More", "📅 Resume the daily puzzle"], [2, 1]),
        (["A label that is much too long even for a row of its own", "🍎"], [1, 1]),
    ],
)
def test_a_row_is_split_only_as_far_as_its_labels_need(labels, sizes):
    rows = split_to_fit([{"text": label} for label in labels])

    assert [len(row) for row in rows] == sizes
    assert [button["text"] for row in rows for button in row] == labels


@pytest.mark.parametrize(
    ("label", "count", "sizes"), [("🍎", 6, [6]), ("09:00", 10, [5, 5]), ("normal", 5, [3, 2]), ("🍎", 0, [])]
)
def test_a_grid_has_as_few_rows_as_possible_and_they_are_balanced(label, count, sizes):
    assert [len(row) for row in arrange_in_rows([(label, "/new")] * count)] == sizes
