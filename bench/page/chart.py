"""Draws latency against load as an SVG. Its colours are legible on both light and dark backgrounds."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

_WIDTH, _HEIGHT = 640, 300
_LEFT, _RIGHT, _TOP, _BOTTOM = 62, 620, 40, 252
_TEXT_COLOUR = "#7d8590"
_COLOURS = ("#2f81f7", "#d9730d")
_DASH_ATTRIBUTE = ' stroke-dasharray="5 4"'


class Point(NamedTuple):
    """The latency in milliseconds at one offered rate."""

    rate: float
    p50: float
    p99: float


def render_svg(series: Mapping[str, Sequence[Point]]) -> str:
    """Return the chart, with a solid p99 line and a dashed median for each series, on a logarithmic scale."""
    points = [point for line_points in series.values() for point in line_points]
    rates = sorted({point.rate for point in points})
    ticks = _ticks(min(point.p50 for point in points), max(point.p99 for point in points))

    def x(rate: float) -> float:
        return round(_LEFT + (_RIGHT - _LEFT) * rate / rates[-1], 1)

    def y(ms: float) -> float:
        return round(_BOTTOM - (_BOTTOM - _TOP) * math.log(ms / ticks[0], ticks[-1] / ticks[0]), 1)

    parts = [_text(0, 16, "Latency, ms", "start")]
    for ms in ticks:
        parts.append(f'<path d="M{_LEFT} {y(ms)}H{_RIGHT}" stroke="{_TEXT_COLOUR}" opacity="0.3"/>')
        parts.append(_text(_LEFT - 8, y(ms) + 4, f"{ms:,g}", "end"))
    parts += [_text(x(rate), _BOTTOM + 18, f"{rate:,g}") for rate in (0, *rates)]
    parts.append(_text((_LEFT + _RIGHT) / 2, _HEIGHT - 8, "Guesses offered per second"))
    for index, (name, line) in enumerate(series.items()):
        parts += _line([(x(point.rate), y(point.p99)) for point in line], f"{name} p99", index, dashed=False)
        parts += _line([(x(point.rate), y(point.p50)) for point in line], f"{name} p50", index, dashed=True)
    head = (
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{_WIDTH}" height="{_HEIGHT}" '
        f'viewBox="0 0 {_WIDTH} {_HEIGHT}" font-family="sans-serif" font-size="12" role="img">'
    )
    return "\n".join([head, "<title>Latency against load</title>", *parts, "</svg>\n"])


def _line(points: Sequence[tuple[float, float]], label: str, index: int, *, dashed: bool) -> Iterator[str]:
    """Yield a line, its dots and its legend entry."""
    colour = _COLOURS[index]
    stroke = f'fill="none" stroke="{colour}" stroke-width="2"{_DASH_ATTRIBUTE if dashed else ""}'
    yield f'<polyline points="{" ".join(f"{x},{y}" for x, y in points)}" {stroke}/>'
    yield from (f'<circle cx="{x}" cy="{y}" r="3" fill="{colour}"/>' for x, y in points)
    legend_x = 110 + 230 * index + (115 + 25 * index) * dashed
    yield f'<path d="M{legend_x} 12h23" {stroke}/>'
    yield _text(legend_x + 28, 16, label, "start")


def _ticks(lowest: float, highest: float) -> list[float]:
    """Return axis ticks (1, 2 or 5 times a power of ten) that span ``lowest`` to ``highest``."""
    steps = [step * 10.0**power for power in range(-1, 8) for step in (1, 2, 5)]
    first = max(index for index, step in enumerate(steps) if step <= lowest)
    last = min(index for index, step in enumerate(steps) if step > highest)
    return steps[first : last + 1]


def _text(x: float, y: float, text: str, anchor: str = "middle") -> str:
    return f'<text x="{x:g}" y="{y:g}" text-anchor="{anchor}" fill="{_TEXT_COLOUR}">{text}</text>'
