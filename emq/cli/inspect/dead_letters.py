"""`emq dead`: the jobs that failed permanently."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Annotated

import typer

from ...connection.connector import Connector
from ...display import lane_name, text
from ...previews import Previews
from ...queue.views import DeadLetter
from ..shell import (
    DEFAULT_URL,
    Json,
    Queue,
    Url,
    echo,
    read_from,
)
from .rows import REASON_CHARS, Number, print_rows


def dead(
    queue: Queue,
    url: Url = DEFAULT_URL,
    as_json: Json = False,
    number: Number = 20,
    after: Annotated[
        str, typer.Option(help="Show the next page: pass the last ID of the previous page.")
    ] = "",
) -> None:
    """List dead letters, oldest first, with the reason for each."""

    def cells(letter: DeadLetter) -> Sequence[object]:
        reason = text(letter.reason, REASON_CHARS)
        return letter.id, lane_name(letter.group), letter.claims, reason, text(letter.payload)

    async def read(conn: Connector) -> list[str]:
        ids = await conn.queue(queue).dead_letters.ids(number + 1, after=after)
        letters = Previews(conn.queue(queue)).dead_letters(ids[:number])
        columns = ("id", "lane", "claims", "reason", "payload")
        await print_rows(letters, as_json, f"{queue}: dead letters", columns, cells)
        return ids

    ids = read_from(url, read)
    if len(ids) > number:
        echo(f"emq: there are more: --after {ids[number - 1]}", err=True)
