"""`codemojex swarm`: the command line, and the table that it shows while players play."""

from __future__ import annotations

from typing import TYPE_CHECKING, Annotated

import typer
from rich.console import Console, Group
from rich.live import Live
from rich.table import Table
from rich.text import Text

from codemojex.background import runtime

if TYPE_CHECKING:
    from codemojex.swarm.report import Snapshot  # brings the database, which other commands do not need

_ROWS = 15
_HEADS = (
    "s",
    "sent",
    "admitted",
    "scored",
    "told",
    "answered",
    "waiting",
    "p50 ms",
    "p99 ms",
    "queue",
    "age s",
)


class LiveTable:
    """Shows the last seconds of a swarm; on anything but a terminal it shows nothing."""

    def __init__(self, console: Console, title: str) -> None:
        self._title = title
        self._rows: list[Snapshot] = []
        self._live = Live(console=console, auto_refresh=False, transient=True)
        self._shows = console.is_terminal

    def __enter__(self) -> LiveTable:
        if self._shows:
            self._live.start()
        return self

    def __exit__(self, *_: object) -> None:
        if self._shows:
            self._live.stop()

    def say(self, words: str) -> None:
        """What is going on, in place of the table."""
        if self._shows:
            self._live.update(Text(words), refresh=True)

    def show(self, now: Snapshot) -> None:
        """One more second."""
        self._rows = [*self._rows, now][-_ROWS:]
        if self._shows:
            self._live.update(Group(Text(self._title), table(self._rows)), refresh=True)


def table(rows: list[Snapshot]) -> Table:
    """The latest moments, newest last; what was not asked is a dash."""
    made = Table(box=None, pad_edge=False)
    for head in _HEADS:
        made.add_column(head, justify="right")
    for row in rows:
        latency = row.latency
        values = (row.sent, row.admitted, row.scored, row.told, row.answered, row.waiting)
        made.add_row(
            f"{row.second:.0f}",
            *(_number(value) for value in values),
            _number(None if latency is None else round(latency.p50)),
            _number(None if latency is None else round(latency.p99)),
            _number(row.depth),
            "-" if row.oldest_s is None else f"{row.oldest_s:.1f}",
        )
    return made


def _number(value: int | None) -> str:
    return "-" if value is None else f"{value:,}"


def swarm(
    rate: Annotated[float, typer.Option(help="Guesses a second, in all.")] = 50.0,
    seconds: Annotated[float, typer.Option(help="For how long they are sent.")] = 30.0,
    players: Annotated[int, typer.Option(help="How many players; 0: as many as the rate needs.")] = 0,
    members: Annotated[int, typer.Option(help="Players in each group.")] = 20,
    private: Annotated[float, typer.Option(help="Weight of guesses in private chats.")] = 6.0,
    groups: Annotated[float, typer.Option(help="Weight of guesses in groups.")] = 3.0,
    daily: Annotated[float, typer.Option(help="Weight of guesses at the puzzle of the day.")] = 1.0,
    limits: Annotated[
        bool, typer.Option("--limits", help="Keep the players' pace and Telegram's budgets of messages.")
    ] = False,
    workers: Annotated[int, typer.Option(help="Scoring workers; with none the bot scores.")] = 1,
    notifiers: Annotated[int, typer.Option(help="Notifiers; with none the bot sends its messages.")] = 0,
    shards: Annotated[int, typer.Option(help="GUESS_SHARDS: queues of guesses, for a cluster.")] = 1,
    renew: Annotated[
        float, typer.Option(help="Replace a process by a new one every so many seconds, as an upgrade does.")
    ] = 0.0,
    older: Annotated[
        str | None,
        typer.Option(
            "--from",
            metavar="PYTHON",
            help="With --renew: begin with the version that this python has installed, and upgrade it meanwhile.",
        ),
    ] = None,
    patience: Annotated[float, typer.Option(help="Seconds an answer may take.")] = 30.0,
    telegram: Annotated[
        str | None,
        typer.Option(help="The `control` address of a local Telegram that runs already, with its bot."),
    ] = None,
    database: Annotated[
        str | None,
        typer.Option(help="DATABASE_URL on this machine; without it a SQLite file, gone afterwards."),
    ] = None,
    redis: Annotated[
        str | None,
        typer.Option(help="REDIS_URL on this machine, also of a cluster; without it an embedded server."),
    ] = None,
    seed: Annotated[int, typer.Option(help="Of what players do.")] = 1,
    as_json: Annotated[bool, typer.Option("--json", help="One JSON object instead of lines.")] = False,
) -> None:
    """Have simulated players guess, at a set rate, and say what the system bears.

    Starts everything on this machine: a Telegram of its own, the bot, workers, a queue server and a database; or plays
    against a local Telegram that runs already. Other machines are refused. Exit code 1 when a guess has no answer or a
    promise is broken.
    """
    from rich.console import Console

    from codemojex.swarm.options import Shares, SwarmOptions
    from codemojex.swarm.running import swarm as play_swarm
    from emq.cli.shell import say_json

    options = SwarmOptions(
        rate=rate,
        seconds=seconds,
        players=players,
        members=members,
        shares=Shares(private, groups, daily),
        limits=limits,
        workers=workers,
        notifiers=notifiers,
        shards=shards,
        renew_s=renew,
        older=older,
        patience_s=patience,
        telegram=telegram,
        database=database,
        redis=redis,
        seed=seed,
    )
    with LiveTable(Console(stderr=True), f"{options.count} players, {rate:g} guesses a second") as watch:
        report = runtime.run(lambda: play_swarm(options, watch))
    if as_json:
        say_json(report.as_dict())
    else:
        from emq.cli.shell import echo

        echo(report.text())
    if report.broken:
        raise SystemExit(1)
