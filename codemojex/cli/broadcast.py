"""The `broadcast` command."""

from __future__ import annotations

from typing import Annotated

import typer

from codemojex.cli import echo
from codemojex.cli.output import format_minute
from codemojex.cli.transaction import transact
from codemojex.settings import BadSettings


def broadcast(
    text: Annotated[
        str | None,
        typer.Argument(help="What to say. Without it: how far the last one is.", show_default=False),
    ] = None,
    ru: Annotated[str, typer.Option(help="The same for those who read Russian.")] = "",
    dry_run: Annotated[
        bool, typer.Option("--dry-run", help="Only count who would be told, and show it.")
    ] = False,
    stop: Annotated[bool, typer.Option("--stop", help="Tell nobody else.")] = False,
) -> None:
    """Tell something to every player who can be reached and wants news, a few at a time, so that answers come first."""
    from codemojex.play.rooms import broadcasts
    from codemojex.play.rooms.players import LANGUAGES
    from codemojex.texts import texts_in
    from codemojex.texts.markup import plain
    from emq.display import number_of

    if stop:
        echo("nobody else is told" if transact(broadcasts.stop) else "no broadcast goes on")
        return
    if text is None and not dry_run and not ru:
        last = transact(lambda tx, _: broadcasts.latest(tx))
        if last is None:
            raise BadSettings("Nobody was ever told anything. Say what: codemojex broadcast TEXT")
        state = f"{last.left} to go" if last.ended_at is None else f"ended {format_minute(last.ended_at)}"
        echo(f"{last.told} told since {format_minute(last.asked_at)}, {state}")
        return
    if text is None or not text.strip():
        raise BadSettings("Say what everybody is to read: codemojex broadcast TEXT")
    words = {code: str(texts_in(code).news(ru if code == "ru" and ru else text)) for code in LANGUAGES}
    if max(map(len, words.values())) > _MOST_WORDS:
        raise BadSettings(
            f"That is too long for a message: {_MOST_WORDS} characters at most, the last line included."
        )
    readers = transact(lambda tx, _: broadcasts.reach(tx))
    if dry_run:
        for code, count in sorted(readers.items()):
            echo(f"{number_of(count, 'reader')}:\n{plain(words[code])}\n")
        return
    if not transact(lambda tx, now: broadcasts.begin(tx, words, now)):
        raise BadSettings("Another broadcast goes on. `codemojex broadcast --stop` ends it.")
    echo(
        f"a bot that runs tells {number_of(sum(readers.values()), 'player')}, ten a second at most; "
        "`codemojex broadcast` says how far it is, and with --stop nobody else is told"
    )


_MOST_WORDS = 4_000
