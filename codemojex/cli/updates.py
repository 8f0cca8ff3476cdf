"""The `updates` commands."""

from __future__ import annotations

from typing import Annotated

import typer

from codemojex.cli.arguments import JsonLines, Limit, valid_id
from codemojex.cli.common import Json
from codemojex.cli.output import show_list, show_result
from codemojex.cli.transaction import read, transact

app = typer.Typer(help="List or replay failed Telegram updates.", no_args_is_help=True)


@app.command("list")
def list_updates(limit: Limit = 50, as_json: JsonLines = False) -> None:
    """List failed updates and their errors, newest first."""
    from codemojex.monitoring.queries.reports import poisoned_updates

    show_list(
        lambda rows: read(lambda tx, _: poisoned_updates(tx, rows)), limit, as_json, "No failed updates."
    )


@app.command()
def replay(
    ids: Annotated[
        list[int] | None,
        typer.Argument(metavar="[UPDATE]...", callback=valid_id, help="Update IDs; omit to replay all."),
    ] = None,
    as_json: Json = False,
) -> None:
    """Process failed updates again at the bot's next start, for example after an upgrade."""
    from codemojex.play.admission import updates
    from emq.monitoring.display import format_count

    count = transact(lambda tx, _: updates.replay(tx, ids or ()))
    message = f"The bot will replay {format_count(count, 'update')} at its next start."
    show_result(as_json, message if count else "No updates to replay.", queued=count)
