"""Draw anti-aliased shapes and text on a gradient background. Importing this module requires Pillow."""

from __future__ import annotations

import io
import math
from collections.abc import Iterable

from PIL import Image, ImageColor, ImageDraw, ImageFont

_SCALE = 2  # Pillow does not anti-alias shapes, so they are drawn larger and then reduced


class Canvas:
    """A picture being drawn. Coordinates are in final pixels, and colours are ``#rrggbb`` or ``#rrggbbaa``."""

    def __init__(self, width: int, height: int, gradient: tuple[str, str]) -> None:
        gradient_stops = Image.new("RGB", (1, 2))
        gradient_stops.putdata([ImageColor.getrgb(colour) for colour in gradient])
        self._image = gradient_stops.resize(
            (width * _SCALE, height * _SCALE), Image.Resampling.BILINEAR, (0, 0.5, 1, 1.5)
        )
        self._pen = ImageDraw.Draw(self._image, "RGBA")

    def box(self, left: float, top: float, width: float, height: float, radius: float, colour: str) -> None:
        """Draw a rounded rectangle."""
        corners = [round(coordinate * _SCALE) for coordinate in (left, top, left + width, top + height)]
        self._pen.rounded_rectangle(corners, radius * _SCALE, colour)

    def disc(self, x: float, y: float, radius: float, colour: str) -> None:
        """Draw a filled circle centred on (x, y)."""
        self._pen.circle((x * _SCALE, y * _SCALE), radius * _SCALE, colour)

    def polygon(self, points: Iterable[tuple[float, float]], colour: str) -> None:
        """Draw a filled polygon."""
        self._pen.polygon([(x * _SCALE, y * _SCALE) for x, y in points], colour)

    def diamond(self, x: float, y: float, radius: float, colour: str) -> None:
        """Draw a diamond centred on (x, y)."""
        self.polygon([(x, y - radius), (x + radius, y), (x, y + radius), (x - radius, y)], colour)

    def star(self, x: float, y: float, radius: float, colour: str) -> None:
        """Draw a five-pointed star centred on (x, y)."""
        spokes = [(radius / 2 if n % 2 else radius, n * math.pi / 5) for n in range(10)]
        self.polygon(
            [(x + distance * math.sin(angle), y - distance * math.cos(angle)) for distance, angle in spokes],
            colour,
        )

    def text(self, x: float, y: float, text: str, size: float, colour: str, anchor: str = "ls") -> float:
        """Draw bold text in Pillow's built-in font, which covers only ASCII, and return ``x`` plus its width."""
        font = ImageFont.load_default(size * _SCALE)
        stroke = round(size * _SCALE / 44)
        self._pen.text((x * _SCALE, y * _SCALE), text, colour, font, anchor, stroke_width=stroke)
        return x + self._pen.textlength(text, font) / _SCALE

    def png(self) -> bytes:
        """Return the picture as a PNG file."""
        file = io.BytesIO()
        self._image.reduce(_SCALE).save(file, "PNG", compress_level=4)
        return file.getvalue()
