"""HTML building blocks that escape their input: elements, tables, charts and buttons."""

from __future__ import annotations

import contextlib
import html
import math
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextvars import ContextVar
from typing import NamedTuple, TypeAlias

from ..monitoring.display import format_age, format_ago, format_timestamp, printable


class Html(str):
    """Markup that is safe to output. Build it with :func:`tag`, which escapes text."""

    __slots__ = ()


Content: TypeAlias = "str | int | Html | Iterable[Content] | None"

_VOID_ELEMENTS = frozenset(("input", "link", "meta"))
"""Elements that have no content and no closing tag."""

_URL_ATTRIBUTES = frozenset(("action", "href", "src"))


class Viewer(NamedTuple):
    """The percent-encoded path at which a user has reached the console, and whether that user may change anything."""

    prefix: str = ""
    may_write: bool = True


_viewer: ContextVar[Viewer] = ContextVar("viewer", default=Viewer())  # noqa: B039  a tuple is immutable


@contextlib.contextmanager
def viewed_by(viewer: Viewer) -> Iterator[None]:
    """Build markup for this viewer within the block: links get the prefix, and a reader gets no buttons."""
    token = _viewer.set(viewer)
    try:
        yield
    finally:
        _viewer.reset(token)


def may_write() -> bool:
    """Return whether the page that is being built may have controls that change something."""
    return _viewer.get().may_write


def tag(element: str, /, *children: Content, **attributes: str | int | bool | None) -> Html:
    """Build an element. Text is escaped, and control characters are made visible.

    Args:
        children: text, numbers, markup or lists of these. None is skipped.
        attributes: None and False are omitted; ``class_`` becomes ``class``; ``aria_label`` becomes ``aria-label``.
    """
    words = [element]
    for key, value in attributes.items():
        if value is not None and value is not False:
            if key in _URL_ATTRIBUTES and str(value).startswith("/"):
                value = f"{_viewer.get().prefix}{value}"
            assignment = "" if value is True else f'="{html.escape(printable(str(value)))}"'
            words.append(key.rstrip("_").replace("_", "-") + assignment)
    start = f"<{' '.join(words)}>"
    return Html(start if element in _VOID_ELEMENTS else f"{start}{join(*children)}</{element}>")


def join(*parts: Content) -> Html:
    """Concatenate markup and text, escaping the text."""
    return Html("".join(map(_escape, parts)))


def _escape(content: Content) -> Html:
    if content is None or isinstance(content, Html):
        return content or Html()
    if isinstance(content, str | int):
        return Html(html.escape(printable(f"{content:,}" if isinstance(content, int) else content)))
    return join(*content)


def table(
    columns: Sequence[str],
    rows: Sequence[Sequence[Content]],
    empty_message: str = "",
    links: Mapping[str, str] | None = None,
) -> Html:
    """Build a table, whose rows become cards on a phone. ``empty_message`` is shown if there are no rows.

    ``links`` has the address that a column's heading leads to, if any.
    """
    if not rows:
        return tag("p", empty_message, class_="empty")
    headings = [tag("a", name, href=links[name]) if links and name in links else name for name in columns]
    head = tag("tr", [tag("th", heading, scope="col") for heading in headings])
    body = [tag("tr", [_cell(*pair) for pair in zip(columns, row, strict=True)]) for row in rows]
    return tag("table", tag("thead", head), tag("tbody", body), class_="wide" if len(columns) > 3 else None)


def _cell(column: str, value: Content) -> Html:
    return tag("td", value, data_label=column, class_="number" if type(value) is int else None)


def ago(ms: int | None) -> Html | None:
    """Show Unix milliseconds as a relative time, with the absolute time as a tooltip."""
    return None if ms is None else tag("time", format_ago(ms), title=f"{format_timestamp(ms)} UTC")


def button(label: str, action: str, *, confirm: str = "", key: str = "", **attributes: str) -> Html:
    """Build a submit button for ``action``. If ``confirm`` is given, the user is asked that question first.

    Such buttons need different values of ``key`` if a page has several for one action.
    """
    if not may_write():
        return Html()
    submit = tag("button", label, name="do", value=action, **attributes)
    if not confirm:
        return submit
    name = f"sure-{action}{key}"
    decline = tag("button", "No", type="button", popovertarget=name, popovertargetaction="hide")
    return join(
        tag("button", f"{label} …", type="button", popovertarget=name, **attributes),
        tag("div", tag("p", confirm), submit, decline, id=name, popover=True, class_="sure"),
    )


Points: TypeAlias = Sequence[tuple[float, float | None]]
"""(seconds, value) pairs, oldest first. None makes a gap in the line."""

_WIDTH, _HEIGHT = 600, 100
_MIN_SPAN_S = 120.0
_MAX_POINTS = 200


def chart(
    title: str,
    current_value: str,
    lines: Sequence[Points],
    format_value: Callable[[float], str] = "{:,.10g}".format,
    tooltip: str = "",
) -> Html:
    """Build a card with a metric's current value and a chart of its history.

    Args:
        lines: the data series. An optional second one shows errors.
        format_value: formats a value.
    """
    paths, span, top = _plot(lines)
    scale = format_value(top)
    image = _svg(paths, f"{title}: {current_value} now, the scale ends at {scale}")
    return tag(
        "figure",
        tag("figcaption", tag("span", title), tag("strong", current_value)),
        tag("div", tag("span", scale), image, class_="plot"),
        tag("p", tag("span", f"{format_age(round(span * 1_000))} ago"), tag("span", "now"), class_="scale"),
        title=tooltip or None,
        class_="chart",
    )


def sparkline(*lines: Points) -> Html:
    """Build a small line chart without axes or labels."""
    paths, _, _ = _plot(lines if len(lines[0]) > 1 else [])
    return _svg(paths, "")


def _plot(lines: Sequence[Points]) -> tuple[list[Html], float, float]:
    """Return the SVG paths of some lines, the seconds that they span, and the top of their scale."""
    points = [point for line in lines for point in line]
    end_s = points[-1][0] if points else 0.0
    span = max(_MIN_SPAN_S, end_s - points[0][0]) if points else _MIN_SPAN_S
    top = _round_up(max((value for _, value in points if value is not None), default=0.0))
    paths = [
        tag("path", d=path, class_=f"{kind}{index}", vector_effect="non-scaling-stroke")
        for index, line in enumerate(lines)
        for kind, path in _svg_paths(line, end_s - span, span, top).items()
        if path
    ]
    return paths, span, top


def _svg(content: Content, label: str) -> Html:
    aria_attributes = {"role": "img", "aria_label": label} if label else {"aria_hidden": "true"}
    return tag(
        "svg", content, viewBox=f"0 0 {_WIDTH} {_HEIGHT}", preserveAspectRatio="none", **aria_attributes
    )


def _downsample(line: Points) -> Points:
    """Downsample a line to the chart's resolution, keeping its peaks."""
    step = len(line) // _MAX_POINTS + 1
    buckets = [line[start : start + step] for start in range(0, len(line), step)]
    return [
        (part[-1][0], max((value for _, value in part if value is not None), default=None))
        for part in buckets
    ]


def _svg_paths(line: Points, start_s: float, span: float, top: float) -> dict[str, str]:
    """Return the SVG paths of a line and the area below it, with gaps for missing values."""
    pieces: list[list[str]] = [[]]
    for at, value in _downsample(line):
        if value is None:
            pieces.append([])
        else:
            x, y = (at - start_s) / span * _WIDTH, _HEIGHT - min(value / top, 1.0) * (_HEIGHT - 2) - 1
            pieces[-1].append(f"{x:.1f} {y:.1f}")
    segments = [piece for piece in pieces if piece]
    areas = [
        f"M{piece[0].split()[0]} {_HEIGHT}L{'L'.join(piece)}L{piece[-1].split()[0]} {_HEIGHT}Z"
        for piece in segments
    ]
    return {
        "area": "".join(areas),
        "line": "".join(f"M{'L'.join(piece * 2 if len(piece) == 1 else piece)}" for piece in segments),
    }


def _round_up(value: float) -> float:
    """Round ``value`` up to the next number in the series … 0.5, 1, 2, 5, 10, 20 …"""
    if value <= 0:
        return 1.0
    magnitude = 10.0 ** math.floor(math.log10(value))
    return next(step * magnitude for step in (1, 2, 5, 10) if step * magnitude >= value)


def definition_list(facts: Iterable[tuple[str, Content]]) -> Html:
    """Render labelled values, omitting empty ones."""
    return tag("dl", [tag("div", tag("dt", fact), tag("dd", value)) for fact, value in facts if value])


def collapsed(summary: str, content: Html) -> Html:
    return tag("details", tag("summary", summary), content)


def row_form(*controls: Content, **fields: str | int) -> Html:
    """Build the form of one table row, with hidden fields that identify the row and the state that is shown.

    A field that only says how much was counted must be named ``until`` or ``counted``; see patch.js.
    """
    if not may_write():
        return Html()
    inputs = [tag("input", type="hidden", name=name, value=value) for name, value in fields.items()]
    return tag("form", inputs, controls, method="post")
