"""Draw a game's result as a picture. It uses only shapes, so it needs no fonts and looks the same everywhere.

A disc is a symbol in the right place, a ring one in the wrong place, and a dot one that is not in the code. The text is
in the caption, where a screen reader can read it. Without Pillow, only the text is sent.
"""

from __future__ import annotations

import asyncio
import io
from collections import OrderedDict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from importlib.util import find_spec
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from PIL import Image, ImageDraw

_SHARP = 2  # drawn so much larger, then made smaller: soft edges
_WIDTH = 720
_MARGIN, _HEAD, _FOOT = 64, 200, 60
_ROWS, _TALLEST = 620, 92  # all rows, and one of few
_SKY, _DUSK = (92, 80, 226), (44, 38, 138)
_INK, _SOFT, _FAINT = (255, 255, 255), (203, 199, 255), (126, 118, 226)
_GOLD = (255, 209, 102)
_MOST_KEPT = 5_000


@dataclass(frozen=True, slots=True)
class ResultCard:
    """What a picture shows.

    Attributes:
        rows: of each guess, how many symbols were in their place and how many belong elsewhere.
        places: symbols of the code.
        limit: guesses there were.
        cracked: by the last of them.
        note: a line below the result, in digits and signs: a date.
    """

    rows: tuple[tuple[int, int], ...]
    places: int
    limit: int
    cracked: bool
    note: str = ""

    @classmethod
    def read(cls, data: Mapping[str, Any]) -> ResultCard:
        """From the data of a notice."""
        return cls(**{**data, "rows": tuple((exact, misplaced) for exact, misplaced in data["rows"])})


class Uploads:
    """The pictures that Telegram has already: each is uploaded once, and then named by its id."""

    def __init__(self) -> None:
        self._ids: OrderedDict[ResultCard, str] = OrderedDict()

    async def show(self, card: ResultCard) -> bytes | str:
        """What to send: the id of the picture, or the picture itself."""
        known = self._ids.get(card)
        return await asyncio.to_thread(draw, card) if known is None else known

    def keep(self, card: ResultCard, file_id: str) -> None:
        """Telegram has it under this id."""
        self._ids[card] = file_id
        while len(self._ids) > _MOST_KEPT:
            self._ids.popitem(last=False)


def can_draw() -> bool:
    """Whether Pillow is installed."""
    return find_spec("PIL") is not None


def draw(card: ResultCard) -> bytes:
    """The picture of a result, as PNG."""
    from PIL import Image, ImageDraw

    tall = min(_TALLEST, _ROWS // max(1, len(card.rows)))
    height = _HEAD + tall * len(card.rows) + _FOOT
    image = _evening(Image.new("RGB", (1, 2)), height)
    pen = ImageDraw.Draw(image)
    _head(pen, card)
    for number, guess in enumerate(card.rows):
        best = card.cracked and number == len(card.rows) - 1
        _row(pen, guess, card.places, (_HEAD + tall * number, tall), best=best)
    small = image.resize((_WIDTH, height), Image.Resampling.LANCZOS)
    file = io.BytesIO()
    small.save(file, "PNG", compress_level=4)
    return file.getvalue()


def _evening(two: Image.Image, height: int) -> Image.Image:
    """A sky that darkens downwards."""
    from PIL import Image

    two.putdata([_SKY, _DUSK])
    return two.resize((_WIDTH * _SHARP, height * _SHARP), Image.Resampling.BICUBIC)


def _head(pen: ImageDraw.ImageDraw, card: ResultCard) -> None:
    used = str(len(card.rows)) if card.cracked else "X"
    _write(pen, (_MARGIN, 50), "codemojex", 32, _SOFT)
    if card.note:
        _write(pen, (_WIDTH - _MARGIN, 50), card.note, 32, _SOFT, right=True)
    end = _write(pen, (_MARGIN - 3, 92), used, 84, _GOLD if card.cracked else _INK)
    _write(pen, (end + 10, 126), f"/ {card.limit}", 46, _SOFT)


def _row(
    pen: ImageDraw.ImageDraw, guess: Sequence[int], places: int, where: tuple[int, int], *, best: bool
) -> None:
    """One guess, from the top of its row and as tall as that is."""
    (exact, misplaced), (top, tall) = guess, where
    radius = tall * 0.35
    step = (_WIDTH - 2 * (_MARGIN + radius)) / (places - 1)
    for place in range(places):
        x, y = _MARGIN + radius + step * place, top + tall / 2
        if place < exact:
            _disc(pen, x, y, radius, _GOLD if best else _INK)
        elif place < exact + misplaced:
            _disc(pen, x, y, radius, None, _INK, round(radius / 4))
        else:
            _disc(pen, x, y, radius / 4, _FAINT)


def _disc(
    pen: ImageDraw.ImageDraw,
    x: float,
    y: float,
    radius: float,
    fill: tuple[int, int, int] | None,
    outline: tuple[int, int, int] | None = None,
    width: int = 0,
) -> None:
    box = [(x - radius) * _SHARP, (y - radius) * _SHARP, (x + radius) * _SHARP, (y + radius) * _SHARP]
    pen.ellipse(box, fill=fill, outline=outline, width=width * _SHARP)


def _write(
    pen: ImageDraw.ImageDraw,
    at: tuple[float, float],
    text: str,
    size: int,
    colour: tuple[int, int, int],
    *,
    right: bool = False,
) -> float:
    """Write a line in Pillow's own font, which has Latin letters, digits and signs; where it ends."""
    from PIL import ImageFont

    font = ImageFont.load_default(size * _SHARP)
    length = pen.textlength(text, font)
    x = at[0] * _SHARP - (length if right else 0)
    pen.text((x, at[1] * _SHARP), text, colour, font)
    return (x + length) / _SHARP
