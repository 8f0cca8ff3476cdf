"""The `notices` commands."""

from __future__ import annotations

import re
from typing import Annotated

import typer

from codemojex.cli import echo
from codemojex.cli.arguments import JsonLines, Limit, valid_id
from codemojex.cli.common import Json
from codemojex.cli.output import show_json, show_list, show_result
from codemojex.cli.transaction import read, transact
from codemojex.config.errors import CommandError

app = typer.Typer(help="List, drop or retry pending messages.", no_args_is_help=True)


@app.command("list")
def list_notices(
    dropped: Annotated[
        bool, typer.Option("--dropped", help="List dropped messages and why they were dropped.")
    ] = False,
    limit: Limit = 50,
    as_json: JsonLines = False,
) -> None:
    """List chats with pending messages, longest wait first."""
    from codemojex.monitoring.queries.reports import dropped_notices, waiting_chats

    if dropped:
        show_list(
            lambda rows: read(lambda tx, _: dropped_notices(tx, rows)), limit, as_json, "No dropped messages."
        )
    else:
        show_list(
            lambda rows: read(lambda tx, _: waiting_chats(tx, rows)), limit, as_json, "No pending messages."
        )


@app.command()
def drop(
    chat: Annotated[int, typer.Argument(callback=valid_id, help="Chat ID. For a group: `drop -- -100123`.")],
    as_json: Json = False,
) -> None:
    """Discard a chat's pending messages."""
    from codemojex.outbound.failures import DROPPED_BY_OPERATOR
    from codemojex.play.outbox.outbox import drop_chat
    from emq.monitoring.display import format_count

    count = transact(lambda tx, now: drop_chat(tx, chat, DROPPED_BY_OPERATOR, now))
    show_result(
        as_json, f"Dropped {format_count(count, 'message')} for chat {chat}.", chat_id=chat, dropped=count
    )


@app.command()
def retry(
    which: Annotated[
        list[str],
        typer.Argument(
            metavar="CHAT|NOTICE...",
            help="IDs from `notices list --dropped`. For a group: `retry -- -100123`.",
        ),
    ],
    as_json: Json = False,
) -> None:
    """Queue dropped messages again. Delivered messages are not repeated."""
    from codemojex.upkeep.queries import sweep
    from emq import is_valid
    from emq.monitoring.display import format_count

    ids = [word for word in which if is_valid(word)]
    if invalid_words := [word for word in which if word not in ids and not re.fullmatch(r"-?\d{1,16}", word)]:
        raise CommandError(
            f"{invalid_words[0]!r} is not a chat or notice ID; see `codemojex notices list --dropped`."
        )
    chats = [int(word) for word in which if word not in ids]
    result = transact(lambda tx, _: sweep.retry(tx, chats, ids), long=True)
    if as_json:
        show_json(
            {
                "queued": result.queued,
                "unreachable": result.unreachable,
                "not_retryable": result.not_retryable,
            }
        )
    elif result == sweep.RetryResult(0, 0, 0):
        echo("No dropped messages match; see `codemojex notices list --dropped`.")
    else:
        echo(f"Queued {format_count(result.queued, 'message')} for delivery.")
        if result.unreachable:
            echo(f"Skipped {result.unreachable}: the chat has blocked or removed the bot.")
        if result.not_retryable:
            echo(f"Skipped {result.not_retryable}: possibly delivered already, or the text has been deleted.")
