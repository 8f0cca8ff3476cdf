"""The `codemojex` command: each verb is thin, and a known error is one line on stderr and an exit code."""

from __future__ import annotations

import io
import os
import sys
from functools import cache
from importlib.metadata import version
from typing import Annotated, Any, NoReturn

import typer
from typer.core import TyperGroup
from typer.exceptions import TyperException
from typer.main import get_command

from codemojex import background
from codemojex.cli import (
    broadcast,
    checks,
    database,
    echo,
    games,
    maintenance,
    notices,
    players,
    setup,
    stats,
    trace,
    updates,
    webhook,
)
from codemojex.cli.common import Json, load_settings
from codemojex.cli.settings import settings as show_settings
from codemojex.settings import BadSettings, read_settings
from codemojex.swarm import command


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
app.add_typer(database.db, name="db")
app.add_typer(players.player_app, name="player")
app.add_typer(games.game, name="game")
app.add_typer(notices.notices, name="notices")
app.add_typer(updates.updates, name="updates")
app.add_typer(webhook.webhook, name="webhook")
app.command("backup")(database.backup)
app.command("restore")(database.restore)
app.command("doctor")(checks.doctor)
app.command("audit")(checks.audit)
app.command("repair")(checks.repair)
app.command("trace")(trace.trace)
app.command("stats")(stats.stats)
app.command("broadcast")(broadcast.broadcast)
app.command("maintenance")(maintenance.maintenance)
app.command("init")(setup.init)
app.command("settings")(show_settings)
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


def _run(*, upgrade: bool = False, **roles: bool) -> None:
    settings = load_settings()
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
    settings = load_settings()
    from codemojex.process.console import serve_console

    background.run(lambda: serve_console(settings, listen, as_json))


if __name__ == "__main__":
    main()
