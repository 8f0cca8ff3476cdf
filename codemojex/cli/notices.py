"""The `notices` commands."""

from __future__ import annotations

import re
from typing import Annotated

import typer

from codemojex.cli import echo
from codemojex.cli.output import JsonLines as Json
from codemojex.cli.output import Limit, show_rows
from codemojex.cli.transaction import transact
from codemojex.settings import BadSettings

notices = typer.Typer(help="What chats are still to be told.", no_args_is_help=True)


@notices.command("list")
def list_notices(
    dropped: Annotated[
        bool, typer.Option("--dropped", help="The notices that nobody tells any more, and why.")
    ] = False,
    limit: Limit = 50,
    as_json: Json = False,
) -> None:
    """List the chats that wait for a message, the longest first."""
    from codemojex.play.upkeep.reports import dropped_notices, waiting_chats

    if dropped:
        show_rows(
            transact(lambda tx, _: dropped_notices(tx, limit), long=True), as_json, "no notice was dropped"
        )
    else:
        show_rows(transact(lambda tx, _: waiting_chats(tx, limit)), as_json, "nobody waits for a message")


@notices.command("drop")
def drop_notices(chat: Annotated[int, typer.Argument(help="Its id; put -- before one below 0.")]) -> None:
    """Never tell a chat what waits for it now, where it holds up nothing but your alarms."""
    from codemojex.play.outbox.outbox import drop_chat

    dropped = transact(lambda tx, now: drop_chat(tx, chat, "dropped by an operator", now))
    echo(f"{dropped} notices of chat {chat} are dropped")


@notices.command("retry")
def retry_notices(
    which: Annotated[
        list[str],
        typer.Argument(
            metavar="CHAT|NOTICE...",
            help="All of a chat, or one by its id, from `notices list --dropped`; put -- before a chat below 0.",
        ),
    ],
) -> None:
    """Tell what was dropped after all, once you have mended what Telegram refused. What was told is not told again."""
    from codemojex.play.upkeep.sweep import RetryResult, retry
    from emq.display import number_of
    from emq.ids import is_valid

    ids = [word for word in which if is_valid(word)]
    if strange := [word for word in which if word not in ids and not re.fullmatch(r"-?\d{1,16}", word)]:
        raise BadSettings(
            f"{strange[0]} is neither a chat nor a notice. `codemojex notices list --dropped` has the ids of both."
        )
    chats = [int(word) for word in which if word not in ids]
    found = transact(lambda tx, _: retry(tx, chats, ids), long=True)
    if found == RetryResult(0, 0, 0):
        echo("nothing of that was dropped; `codemojex notices list --dropped` lists what was")
        return
    echo(f"{number_of(found.waiting, 'notice')} to be told; a bot that runs does so within seconds")
    if found.unreachable:
        echo(
            f"{found.unreachable} not: their chats have blocked the bot or removed it, and have to let it back in"
        )
    if found.over:
        echo(f"{found.over} not: they may have arrived, or nothing is left of their words")
