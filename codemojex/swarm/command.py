"""The `swarm` command and its live table."""

from __future__ import annotations

from typing import TYPE_CHECKING, Annotated

import typer
from rich.console import Console, Group
from rich.live import Live
from rich.table import Table
from rich.text import Text

from codemojex.concurrency import runtime

if TYPE_CHECKING:
    from codemojex.swarm.report import Snapshot  # imports the database layer, which slows other commands

_MAX_ROWS = 15
_HEADERS = (
    "s",
    "sent",
    "admitted",
    "scored",
    "delivered",
    "answered",
    "waiting",
    "p50 ms",
    "p99 ms",
    "queue",
    "age s",
)


class LiveTable:
    """Shows the last few seconds of a run, if the output is a terminal."""

    def __init__(self, console: Console, title: str) -> None:
        self._title = title
        self._rows: list[Snapshot] = []
        self._live = Live(console=console, auto_refresh=False, transient=True)
        self._is_enabled = console.is_terminal

    def __enter__(self) -> LiveTable:
        if self._is_enabled:
            self._live.start()
        return self

    def __exit__(self, *_: object) -> None:
        if self._is_enabled:
            self._live.stop()

    def say(self, text: str) -> None:
        """Show a status message instead of the table."""
        if self._is_enabled:
            self._live.update(Text(text), refresh=True)

    def show(self, snapshot: Snapshot) -> None:
        """Add a row for the latest second."""
        self._rows = [*self._rows, snapshot][-_MAX_ROWS:]
        if self._is_enabled:
            self._live.update(Group(Text(self._title), table(self._rows)), refresh=True)


def table(rows: list[Snapshot]) -> Table:
    """Build the table, newest row last. A value that was not measured is shown as a dash."""
    grid = Table(box=None, pad_edge=False)
    for header in _HEADERS:
        grid.add_column(header, justify="right")
    for row in rows:
        latency = row.latency
        values = (row.sent, row.admitted, row.scored, row.told, row.answered, row.waiting)
        grid.add_row(
            f"{row.second:.0f}",
            *(_format_number(value) for value in values),
            _format_number(None if latency is None else round(latency.p50)),
            _format_number(None if latency is None else round(latency.p99)),
            _format_number(row.depth),
            "-" if row.oldest_s is None else f"{row.oldest_s:.1f}",
        )
    return grid


def _format_number(value: int | None) -> str:
    return "-" if value is None else f"{value:,}"


def _was_passed(context: typer.Context, option: str) -> bool:
    source = context.get_parameter_source(option)
    return source is not None and source.name != "DEFAULT"


def swarm(
    context: typer.Context,
    rate: Annotated[float, typer.Option(help="Total guesses per second.")] = 50.0,
    seconds: Annotated[float, typer.Option(help="Duration of the test, in seconds.")] = 30.0,
    players: Annotated[
        int, typer.Option(help="Number of players; with 0, the number is derived from --rate.")
    ] = 0,
    members: Annotated[int, typer.Option(help="Players in each group.")] = 20,
    private: Annotated[float, typer.Option(help="Relative share of guesses sent in private chats.")] = 6.0,
    groups: Annotated[float, typer.Option(help="Relative share of guesses sent in groups.")] = 3.0,
    daily: Annotated[float, typer.Option(help="Relative share of guesses for the daily puzzle.")] = 1.0,
    limits: Annotated[
        bool,
        typer.Option("--limits", help="Use production rate limits, and enforce Telegram's per-chat limits."),
    ] = False,
    latency_ms: Annotated[float, typer.Option(help="Round trip of each Bot API request.")] = 0.0,
    global_limit: Annotated[
        int, typer.Option(help="Messages per second that Telegram accepts in total; 0 means no limit.")
    ] = 0,
    hold_floods: Annotated[
        bool,
        typer.Option("--hold-floods", help="Telegram holds flood waits of up to 8 s instead of refusing."),
    ] = False,
    settle: Annotated[
        float, typer.Option(help="Seconds of warm-up to leave out of the settled request counts.")
    ] = 10.0,
    taps: Annotated[
        bool,
        typer.Option("--taps", help="Players use the buttons, one tap a second each, instead of --rate."),
    ] = False,
    miniapp: Annotated[
        bool,
        typer.Option("--miniapp", help="Players use the Mini App's API instead of chats. Implies --limits."),
    ] = False,
    reviews: Annotated[
        float,
        typer.Option(help="With --miniapp: the share of endings, 0 to 1, at which a review is requested."),
    ] = 0.0,
    broadcast: Annotated[
        int,
        typer.Option(metavar="N", help="Run a broadcast to the players and N idle people during the test."),
    ] = 0,
    chatter: Annotated[float, typer.Option(help="Unrelated messages per second in each group.")] = 0.0,
    privacy: Annotated[
        bool,
        typer.Option("--privacy", help="Turn on privacy mode; members use /guess or reply to the board."),
    ] = False,
    admin: Annotated[
        bool, typer.Option("--admin", help="Make the bot a group admin, so that it pins and sees everything.")
    ] = False,
    supergroups: Annotated[
        bool, typer.Option("--supergroups", help="Use supergroups instead of basic groups.")
    ] = False,
    workers: Annotated[
        int, typer.Option(help="Number of workers; with 0, the bot scores guesses itself.")
    ] = 1,
    notifiers: Annotated[
        int, typer.Option(help="Number of notifiers; with 0, the bot sends messages itself.")
    ] = 0,
    shards: Annotated[int, typer.Option(help="Number of guess queues (GUESS_SHARDS), for a cluster.")] = 1,
    renew: Annotated[
        float, typer.Option(help="Replace one process every N seconds, as in a rolling restart.")
    ] = 0.0,
    older: Annotated[
        str | None,
        typer.Option(
            "--from",
            metavar="PYTHON",
            help="With --renew: start with the version installed for this interpreter, then upgrade mid-test.",
        ),
    ] = None,
    python: Annotated[
        str | None,
        typer.Option("--python", metavar="PYTHON", help="Test the version installed for this interpreter."),
    ] = None,
    patience: Annotated[float, typer.Option(help="Seconds to wait for a reply.")] = 30.0,
    telegram: Annotated[
        str | None,
        typer.Option(help="The `control` URL of a running local Telegram server that already has a bot."),
    ] = None,
    database: Annotated[
        str | None,
        typer.Option(help="A local DATABASE_URL. The default is a temporary SQLite file."),
    ] = None,
    redis: Annotated[
        str | None,
        typer.Option(help="A local REDIS_URL, which may be a cluster. The default is an embedded server."),
    ] = None,
    seed: Annotated[int, typer.Option(help="Random seed for the players.")] = 1,
    as_json: Annotated[bool, typer.Option("--json", help="Print the report as JSON.")] = False,
) -> None:
    """Run a load test with simulated players and report throughput and latency.

    It starts a simulated Telegram, the bot, workers, a queue server and a database, or uses servers that are already
    running on this machine. Exits with 1 if a guess gets no reply or the audit finds a violation.
    """
    from rich.console import Console

    from codemojex.config.settings import BadSettings
    from codemojex.swarm.options import Shares, SwarmOptions
    from codemojex.swarm.running import swarm as play_swarm
    from emq.cli.shell import print_json

    if miniapp:
        if _was_passed(context, "members"):
            raise BadSettings("--members cannot be used with --miniapp, whose players use no chat")
        groups = groups if _was_passed(context, "groups") else 0.0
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
        latency_ms=latency_ms,
        global_limit=global_limit,
        hold_floods=hold_floods,
        settle_s=settle,
        taps=taps,
        broadcast=broadcast,
        chatter=chatter,
        privacy=privacy,
        admin=admin,
        supergroups=supergroups,
        python=python,
        miniapp=miniapp,
        reviews=reviews,
    )
    load = "one tap a second each" if taps else f"{rate:g} guesses per second"
    with LiveTable(Console(stderr=True), f"{options.count} players, {load}") as display:
        report = runtime.run(lambda: play_swarm(options, display))
    if as_json:
        print_json(report.as_dict())
    else:
        from emq.cli.shell import echo

        echo(report.text())
    if report.broken:
        raise SystemExit(1)
