"""The `codemojex` command: each verb is thin, and a known error is one line on stderr and an exit code."""

from __future__ import annotations

import io
import os
import sys
from dataclasses import asdict
from functools import cache
from importlib.metadata import version
from pathlib import Path
from typing import Annotated, Any, NoReturn

import structlog
import typer
from typer.core import TyperGroup
from typer.exceptions import TyperException
from typer.main import get_command

from codemojex import background
from codemojex.cli import echo, records, setup
from codemojex.settings import BadSettings, Settings, misspelt_names, read_settings, unread_names
from codemojex.swarm import command

log = structlog.get_logger(__name__)


def run(app: typer.Typer) -> None:
    """Run a command line; leaves by SystemExit where there is anything to say.

    Exit codes: 1 for an error, 2 for a command line that cannot be understood, 130 for Ctrl-C.
    """
    try:
        code = _command(app)(standalone_mode=False, prog_name="codemojex")
    except typer.Abort:
        raise SystemExit(130) from None
    except TyperException as error:
        _misused(error)
    except Exception as error:
        sentence = _sentence(error)
        if sentence is None:
            raise
        _fail(sentence, 1)
    if isinstance(code, int) and code:
        raise SystemExit(code)


_command = cache(get_command)  # it reads every signature: once, where one process runs many command lines


def _misused(error: TyperException) -> NoReturn:
    """A command line that cannot be understood; without any words, the help was shown already."""
    said = getattr(error, "format_message", lambda: str(error))()
    context, code = getattr(error, "ctx", None), getattr(error, "exit_code", 2)
    if not said:
        raise SystemExit(code)
    path = "codemojex" if context is None else context.command_path
    _fail(
        f"{' '.join(said.split()).rstrip('.')}. `{path} --help` says what there is.".replace("?.", "?"), code
    )


def _sentence(error: Exception) -> str | None:
    """What a person needs to read instead of a traceback; None for what nobody foresaw."""
    from telegram.error import InvalidToken

    import emq
    from codemojex.store.errors import StoreError

    if isinstance(error, InvalidToken):
        # The library's own text quotes the token.
        return "TELEGRAM_TOKEN: Telegram rejects this token. Ask @BotFather for the current one."
    if isinstance(error, BadSettings | emq.EmqError | StoreError):
        return str(error)
    if isinstance(error, OSError) and error.errno is not None:
        where = f": {error.filename}" if error.filename else ""
        return f"the system refuses: {error.strerror}{where}. Make room or give access, and start again."
    return None


def _fail(sentences: str, code: int) -> NoReturn:
    for sentence in sentences.splitlines():
        echo(f"codemojex: {sentence}", err=True)
    raise SystemExit(code)


def make_streams_usable() -> None:
    """Open what is closed among stdin, stdout and stderr, and make them and the command line speak UTF-8.

    A program that is started with one of them closed would be given its number for the next socket or file, and
    event loops refuse to work with those. And a game of emojis has no use for a locale that knows none.
    """
    sys.argv = [os.fsencode(word).decode("utf-8", "surrogateescape") for word in sys.argv]
    for number, name, mode in ((0, "stdin", "r"), (1, "stdout", "w"), (2, "stderr", "w")):
        try:
            os.fstat(number)
        except OSError:
            opened = os.open(os.devnull, os.O_RDONLY if mode == "r" else os.O_WRONLY)
            if opened != number:
                os.dup2(opened, number)
                os.close(opened)
            setattr(sys, name, open(number, mode, encoding="utf-8", closefd=False))  # noqa: SIM115
        stream = getattr(sys, name)
        if isinstance(stream, io.TextIOWrapper) and stream.encoding.lower().replace("-", "") != "utf8":
            stream.reconfigure(encoding="utf-8", errors="replace")


Json = Annotated[bool, typer.Option("--json", help="One JSON object instead of lines.")]

# As `--help` lists them: what is needed most comes first.
_ORDER = (
    "play",
    "init",
    "up",
    "bot",
    "worker",
    "notifier",
    "db",
    "backup",
    "restore",
    "settings",
    "doctor",
    "audit",
    "repair",
    "stats",
    "trace",
    "player",
    "game",
    "notices",
    "updates",
    "webhook",
    "queue",
    "console",
    "broadcast",
    "maintenance",
    "swarm",
)


class _Ordered(TyperGroup):
    """The commands in the order of `_ORDER`."""

    def list_commands(self, ctx: Any) -> list[str]:
        """The names, those of `_ORDER` first."""
        names = super().list_commands(ctx)
        return sorted(names, key=lambda name: _ORDER.index(name) if name in _ORDER else len(_ORDER))


app = typer.Typer(
    name="codemojex",
    cls=_Ordered,
    no_args_is_help=True,
    pretty_exceptions_enable=False,
)
db = typer.Typer(help="The database's schema.", no_args_is_help=True)
app.add_typer(db, name="db")
app.add_typer(records.player_app, name="player")
app.add_typer(records.game, name="game")
app.add_typer(records.notices, name="notices")
app.add_typer(records.updates, name="updates")
app.add_typer(setup.webhook, name="webhook")
app.command("trace")(records.trace)
app.command("stats")(records.stats)
app.command("broadcast")(records.broadcast)
app.command("maintenance")(records.maintenance)
app.command("init")(setup.init)
app.command("settings")(setup.settings)
app.command("swarm")(command.swarm)


def main() -> None:
    """Run the command line."""
    make_streams_usable()
    # Games that run and their secrets lie in the home folder; nobody else on this machine may read them.
    os.umask(0o077)
    with background.collecting_little():  # most of what a command loads stays until its end
        run(app)


def _version(asked: bool) -> None:
    if asked:
        echo(version("codemojex"))
        raise typer.Exit


@app.callback()
def _options(
    _: Annotated[
        bool, typer.Option("--version", callback=_version, is_eager=True, help="Say which.")
    ] = False,
) -> None:
    """Crack a hidden code of emojis: a Telegram game, its workers and its tools."""


def _settings(**overrides: object) -> Settings:
    from codemojex.logs import start_logs

    settings = read_settings(**overrides)
    start_logs(settings)
    for unread in unread_names():
        if unread.meant is not None:
            log.warning("a name in .env is not read", name=unread.name, meant=unread.meant)
    for misspelt in misspelt_names():
        log.warning("a name in the environment is not read", name=misspelt.name, meant=misspelt.meant)
    if folder := settings.overlooked_home:
        log.warning(
            "found a database outside XDG_DATA_HOME; set CODEMOJEX_HOME to use it", folder=str(folder)
        )
    return settings


def _run(*, upgrade: bool = False, **roles: bool) -> None:
    settings = _settings()
    from codemojex.process.run import Roles, run

    upgrade = upgrade and settings.database_url is None  # another one may serve other processes as well
    background.run(lambda: run(settings, Roles(**roles), upgrade=upgrade))


@app.command()
def bot(
    notifier: Annotated[
        bool,
        typer.Option(
            "--notifier/--no-notifier", help="Send messages as well, or leave them to `codemojex notifier`."
        ),
    ] = True,
) -> None:
    """Run the bot: receive messages, admit guesses, send the answers."""
    _run(bot=True, notifier=notifier)


@app.command()
def worker() -> None:
    """Run a scoring worker. Any number may run, on any machine that reaches the two servers."""
    _run(worker=True)


@app.command()
def notifier() -> None:
    """Send messages, beside bots that do so or in their place. Any number may run, on any machine."""
    _run(notifier=True)


@app.command()
def up() -> None:
    """Run the bot and a scoring worker in one process: all it needs is a token.

    Without DATABASE_URL it makes its database, and brings it up to date after an upgrade.
    """
    _run(bot=True, worker=True, notifier=True, upgrade=True)


@app.command()
def play(
    secret: Annotated[
        str, typer.Option(help="Fix the secret of every game that can have it, and the level by its length.")
    ] = "",
    keyboard: Annotated[
        str, typer.Option(help="The level: first, easy, normal, hard or expert. Without one you climb them.")
    ] = "",
    mode: Annotated[
        str, typer.Option(help="Feedback per guess: pegs (marks), classic (points) or blind (none).")
    ] = "pegs",
    theme: Annotated[str, typer.Option(help="The set of emojis.")] = "fruit",
    ephemeral: Annotated[bool, typer.Option("--ephemeral", help="Keep nothing afterwards.")] = False,
    web: Annotated[bool, typer.Option("--web", help="Chat on a page in a browser: several people.")] = False,
) -> None:
    """Play here and now: the whole system on this machine, with a Telegram of its own.

    With a terminal it is a chat. With --web it is a page for a browser on this machine, where several people
    play in private and in groups, until Ctrl-C. With piped input each line is sent as a message and the replies are
    printed; the program ends when the input has ended and every guess has its answer.
    """
    if sys.stderr.isatty():
        echo("Starting a game …", err=True)  # what comes next is loaded for some seconds on a slow machine
    from codemojex.local.play import play_here
    from codemojex.local.play_options import PlayOptions

    options = PlayOptions(secret, keyboard, mode, theme, ephemeral, web)
    raise SystemExit(background.run(lambda: play_here(options)))


# The words after `queue` reach the verbs as they were typed.
_AS_TYPED = {
    "allow_extra_args": True,
    "allow_interspersed_args": False,
    "ignore_unknown_options": True,
    "help_option_names": [],
}


def _verbs(context: typer.Context, incomplete: str) -> list[tuple[str, str]]:
    """What the shell completes after `queue`."""
    from emq.cli.main import app

    verbs = {} if context.params.get("words") else getattr(_command(app), "commands", {})
    return [(name, verb.get_short_help_str()) for name, verb in verbs.items() if name.startswith(incomplete)]


@app.command("queue", context_settings=_AS_TYPED)
def queue(
    context: typer.Context,
    words: Annotated[list[str] | None, typer.Argument(autocompletion=_verbs)] = None,
) -> None:
    """Look at the queue and steer it: every verb of `emq`, on the server that these settings name."""
    from codemojex.process.connections import queue_address
    from emq.cli.main import app

    words = words or []
    if {"--help", "--version"} & set(words) or not words:
        raise SystemExit(app(words, prog_name=context.command_path, standalone_mode=False))
    with queue_address(read_settings()) as url:
        os.environ["REDIS_URL"] = url  # where the verbs look for it
        code = app(words, prog_name=context.command_path, standalone_mode=False)
    raise SystemExit(code)


@app.command()
def console(
    listen: Annotated[
        str,
        typer.Option(metavar="[HOST:]PORT", help="Where it listens; for this machine alone without a host."),
    ] = "9280",
    as_json: Json = False,
) -> None:
    """Show in a browser, live, whether players are served: games, guesses, who is paused, queues. Until Ctrl-C.

    Whoever comes from another machine has to know a token: CONSOLE_TOKEN, or the one that is printed.
    """
    settings = _settings()
    from codemojex.process.console import serve_console

    background.run(lambda: serve_console(settings, listen, as_json))


@db.command("upgrade")
def db_upgrade() -> None:
    """Create the schema, or bring it up to date. Safe to run again."""
    settings = _settings()
    from codemojex.store import revision

    if settings.database_url is None:
        settings.make_home()
    echo(revision.upgrade(settings.store_url, settings.daily_tz))


@db.command("downgrade")
def db_downgrade(
    force: Annotated[
        bool, typer.Option("--force", help="Proceed even if points of deleted games are lost.")
    ] = False,
) -> None:
    """Return the schema to the previous release, keeping every game. Stop this version's processes first."""
    settings = _settings()
    from codemojex.store import backups, revision

    backups.require_unused(settings.store_url)
    echo(revision.downgrade(settings.store_url, force=force))
    echo(
        "Release 2272a5b deletes old data by default. To keep it, set NOTICES_KEPT_DAYS=0 and GAMES_KEPT_DAYS=0."
    )


@db.command("check")
def db_check() -> None:
    """Say whether tables, indexes and constraints are what this version of the code needs; exit code 1 if not."""
    settings = _settings()

    async def check() -> str:
        from codemojex.process.connections import open_database
        from codemojex.store import revision

        async with open_database(settings) as store:
            await revision.check_indexes(store)
            await revision.check_tables(store)
            return f"the schema is {revision.head()}, as this version expects"

    echo(background.run(check))


BackupFile = Annotated[Path, typer.Argument(metavar="FILE", help="The backup: one file.", show_default=False)]


@app.command()
def backup(
    file: BackupFile,
    replace: Annotated[
        bool, typer.Option("--replace", help="Take the place of a backup of that name.")
    ] = False,
) -> None:
    """Write the database to a file, while everything runs."""
    settings = _settings()
    from codemojex.store import backups

    backups.back_up(settings.store_url, file, replace=replace)
    echo(f"{file} has what the database held just now")


@app.command()
def restore(
    file: BackupFile,
    replace: Annotated[
        bool, typer.Option("--replace", help="Also where the database is not empty; what is in it is lost.")
    ] = False,
) -> None:
    """Make the database what it was when a backup was written. Bots and workers have to be stopped."""
    settings = _settings()
    from codemojex.store import backups, revision

    if settings.database_url is None:
        settings.make_home()
    found = backups.restore(settings.store_url, file, replace=replace)
    echo(f"the database is what it was when {file} was written")
    if found != revision.head():
        echo(
            f"it is at revision {found}: `codemojex db upgrade` brings it to {revision.head()}; skip that to roll back"
        )
    if days := settings.games_kept_days:
        echo(
            f"GAMES_KEPT_DAYS={days}: older games will be deleted at the next start. Set it to 0 to keep them."
        )


@app.command()
def doctor(as_json: Json = False) -> None:
    """Check settings, database, queue, token and privacy mode; say what to do about each finding.

    Exit code 1 when a check failed.
    """
    settings = _settings()
    from codemojex.cli.doctor import examine, say
    from codemojex.cli.findings import Level
    from emq.cli.shell import say_json

    findings = background.run(lambda: examine(settings))
    if as_json:
        well = all(finding.level is not Level.FAILED for finding in findings)
        say_json({"ok": well, "findings": [asdict(finding) for finding in findings]})
    else:
        well = say(findings)
    if not well:
        raise SystemExit(1)


@app.command()
def audit(
    as_json: Json = False,
    everything: Annotated[
        bool, typer.Option("--all", help="Look at everything again, however often it was in order.")
    ] = False,
) -> None:
    """Count admitted, queued, scored and told guesses, and name every promise that does not hold.

    It looks at what is new since it last found everything in order, at games that are open, and at whatever waits.
    Safe on a live system. Exit code 1 when a promise is broken.
    """
    settings = _settings()

    async def examine() -> Any:
        from codemojex.process.connections import examine as audit_all
        from codemojex.process.connections import open_database
        from codemojex.store.clock import SharedClock

        async with open_database(settings) as store:
            now = (await SharedClock.of(store))()
            return await audit_all(store, settings, now, everything=everything)

    from emq.cli.shell import say_json

    report = background.run(examine)
    if as_json:
        say_json(report.as_dict())
    else:
        if report.since is None:
            echo("looked at everything there is")
        else:
            echo(
                f"looked at what can have changed since {report.since:%Y-%m-%d %H:%M} UTC; all the rest was in order"
            )
        for name, count in report.counts.items():
            echo(f"{name:<16} {count:>9}")
        for bad in report.violations:
            echo(f"BROKEN {bad.name}: {bad.count} (for example {', '.join(map(str, bad.samples))})")
        if report.unasked:
            echo(f"the queue was not asked: {report.unasked}")
        echo(f"it took {report.took_s:.1f} s")
        if not report.violations:
            echo("every promise holds")
    if report.violations:
        raise SystemExit(1)


@app.command()
def repair(
    apply: Annotated[
        bool, typer.Option("--apply", help="Make the repairs instead of only listing them.")
    ] = False,
    as_json: Json = False,
) -> None:
    """List stuck games, jobs and messages, and repair them with --apply.

    Running bots and workers make the same repairs every ten minutes. Safe on a live system, and safe to repeat.
    """
    from codemojex.process.connections import open_connections
    from codemojex.store.clock import SharedClock
    from codemojex.upkeep import repair as repairs
    from emq.cli.shell import say_json

    settings = _settings()

    async def find() -> list[repairs.Repair]:
        async with open_connections(settings) as opened:
            now = (await SharedClock.of(opened.store))()
            return await repairs.repair(opened.store, opened.queue, settings, now, apply=apply)

    found = background.run(find)
    if as_json:
        say_json({"applied": apply, "repairs": [asdict(each) for each in found]})
        return
    for each in found:
        examples = ", ".join(each.ids[:5]) + (" …" if each.ids[5:] else "")
        echo(f"{each.line:<26} {len(each.ids):>6}  {each.deed}: {examples}")
    if not found:
        echo("Nothing to repair.")
    elif not apply:
        echo("Nothing was changed. Run `codemojex repair --apply` to make these repairs.")


if __name__ == "__main__":
    main()
