"""The `updates` commands."""

from __future__ import annotations

from typing import Annotated

import typer

from codemojex.cli import echo
from codemojex.cli.output import JsonLines as Json
from codemojex.cli.output import Limit, show_rows
from codemojex.cli.transaction import transact

updates = typer.Typer(help="Updates that could not be handled.", no_args_is_help=True)


@updates.command("list")
def list_updates(limit: Limit = 50, as_json: Json = False) -> None:
    """List the updates that were set aside, the newest first, with what went wrong."""
    from codemojex.play.upkeep.reports import poisoned_updates

    show_rows(transact(lambda tx, _: poisoned_updates(tx, limit)), as_json, "no update was set aside")


@updates.command("replay")
def replay_updates(
    numbers: Annotated[
        list[int] | None,
        typer.Argument(metavar="[UPDATE]...", help="Which; all without any.", show_default=False),
    ] = None,
) -> None:
    """Have updates that were set aside handled once more: after you have installed a version that can."""
    from codemojex.play.admission.updates import replay

    found = transact(lambda tx, _: replay(tx, numbers or ()))
    echo(
        f"{found} updates are handled again when the next bot starts" if found else "there are none to handle"
    )
