"""Estimate how wide text is in Telegram, and whether it fits a chat that is as narrow as a phone.

The figures are in pixels, and describe Telegram Desktop in a window 400 pixels wide.

That client divides each row of a keyboard equally, and cuts the labels that do not fit. `codemojex play --web` shows
the same cuts in a narrow window, if the font Open Sans is installed.
"""

from __future__ import annotations

import unicodedata
from functools import lru_cache

_KEYBOARD_WIDTH = 328
_BUTTON_GAP = 2
_BUTTON_PADDING = 10
LINE_WIDTH = 306
"""The width at which a line of a message wraps."""

# Open Sans Semibold at 13 pixels, to the nearest half pixel. A message's regular text is slightly narrower.
_CHARACTERS_BY_WIDTH = {
    3: "'",
    3.5: "ijl!,.:·¡ ",
    4: "IJ()-",
    4.5: "f",
    5: "t/•“”",
    5.5: "r",
    6: "z?¿г",
    6.5: "cs–зстэ",
    7: "gvxyFLS«»ухГ",
    7.5: "aekETYZ0123456789+−аекяЕТ",
    8: "bdopqCPVXбвдлорчьБЗРСХ",
    8.5: "hnuABKRнпцАВКУЬЭЯ",
    9: "иъЧЪ",
    9.5: "DGU&ДЛП",
    10: "HNOQфНОЦ",
    10.5: "w…жмыИ",
    11: "%юФ",
    11.5: "ЖЫ",
    12: "MшщМ",
    12.5: "mW",
    13.5: "Ш",
    14: "ЩЮ",
}
_WIDTHS = {char: width for width, chars in _CHARACTERS_BY_WIDTH.items() for char in chars}
_EMOJI_WIDTH = 20
_ZERO_WIDTH_CATEGORIES = ("Mn", "Cf")  # accents, variation selectors and bidi controls


@lru_cache(maxsize=1_024)  # a card's labels are measured again on every edit
def text_width(text: str) -> float:
    """Return the width of plain text. A character of another alphabet counts as an emoji, which is wider."""
    return sum(
        _WIDTHS.get(char, _EMOJI_WIDTH)
        for char in unicodedata.normalize("NFD", text)
        if unicodedata.category(char) not in _ZERO_WIDTH_CATEGORIES
    )


def label_fits(label: str, columns: int) -> bool:
    """Return whether a label is shown whole in a row of ``columns`` buttons, which are all equally wide."""
    button_width = (_KEYBOARD_WIDTH - _BUTTON_GAP * (columns - 1)) / columns
    return text_width(label) <= button_width - 2 * _BUTTON_PADDING


def shown_label(label: str, columns: int) -> str:
    """Return a label as Telegram shows it in a row of ``columns`` buttons: whole, or cut with an ellipsis."""
    if label_fits(label, columns):
        return label
    while label and not label_fits(f"{label}…", columns):
        label = label[:-1]
    return f"{label}…"
