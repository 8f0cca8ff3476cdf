"""The links, cells and tables that several pages share."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from emq.console.markup import Content, Html, join, table, tag

MAX_ROWS = 50
FETCH_LIMIT = MAX_ROWS + 1  # the extra row reveals whether a list was truncated


def unix_ms(at: datetime | None) -> int | None:
    return None if at is None else round(at.timestamp() * 1_000)


def age_ms(since: datetime | None, now: datetime) -> int | None:
    return None if since is None else max(0, round((now - since).total_seconds() * 1_000))


def capped_table(columns: Sequence[str], rows: Sequence[Sequence[Content]], empty_text: str = "") -> Html:
    truncation_note = (
        tag("p", f"Showing the first {MAX_ROWS}.", class_="empty") if len(rows) > MAX_ROWS else None
    )
    return join([table(columns, rows[:MAX_ROWS], empty_text), truncation_note])


def game_link(number: int) -> Html:
    return tag("a", f"{number}", href=f"/games?id={number}")


def guess_link(id: str) -> Html:
    return tag("a", id, href=f"/guesses?id={id}", class_="id")


def player_link(id: int) -> Content:
    """Link to a player's page. A forgotten player, whose id is negative, has none."""
    return tag("a", f"{id}", href=f"/players?id={id}", class_="id") if id > 0 else f"{id}"
