"""The `codemojex` command: its subcommands, global options and error reporting."""

from __future__ import annotations

import contextlib
import io
import os
import re
import shlex
import sys
from functools import cache
from importlib.metadata import version
from pathlib import Path
from typing import Annotated, Any, NoReturn

import typer
from typer.core import TyperCommand, TyperGroup, TyperOption
from typer.exceptions import TyperException
from typer.main import get_command

from codemojex.cli import (
    alerts,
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
from codemojex.cli.common import Json, load_admin_settings, load_settings
from codemojex.cli.deploy.command import deploy
from codemojex.cli.deploy.handover import hand_over_to_service_build
from codemojex.cli.settings import settings as show_settings
from codemojex.concurrency import runtime
from codemojex.config.env_file import EnvFileError
from codemojex.config.errors import CommandError
from codemojex.config.file_access import restrict_settings_file
from codemojex.config.settings import read_settings
from codemojex.config.sources import current_file, find_sources, using_file
from codemojex.swarm import command


def run(app: typer.Typer) -> None:
    """Run a command line, and raise SystemExit if it fails.

    Exit codes: 1 for an error, 2 for a command line that cannot be understood, 130 for Ctrl-C.
    """
    with contextlib.ExitStack() as resources:  # keeps --env-file in effect while an error is reported
        try:
            code = _cached_command(app)(standalone_mode=False, prog_name="codemojex", obj=resources)
        except typer.Abort:
            raise SystemExit(130) from None
        except TyperException as error:
            _report_usage_error(error)
        except Exception as error:
            message = _error_message(error)
            if message is None:
                raise
            _fail(message, 1)
    if isinstance(code, int) and code:
        raise SystemExit(code)


# Cached because `get_command` inspects every signature, which is slow if one process runs many commands.
@cache
def _cached_command(app: typer.Typer) -> Any:
    command = get_command(app)
    _tidy_help(typer.Context(command, **command.context_settings))
    return command


def _tidy_help(context: typer.Context) -> None:
    """Correct two flaws in Typer's help, for a command and its subcommands.

    Typer keeps a docstring's line breaks after the first paragraph, whatever the terminal's width. It also shows
    "<bool>" beside each flag, as if it took a value.
    """
    context.command.help = re.sub(r"(?<=\S)\n(?=\S)", " ", context.command.help or "")
    for parameter in context.command.get_params(context):
        if getattr(parameter, "is_flag", False):
            parameter.metavar = ""
    for subcommand in getattr(context.command, "commands", {}).values():
        _tidy_help(typer.Context(subcommand, context, **subcommand.context_settings))


def _report_usage_error(error: TyperException) -> NoReturn:
    """Report a usage error. If it has no message, Typer has already printed the help."""
    message = getattr(error, "format_message", lambda: str(error))()
    context, code = getattr(error, "ctx", None), getattr(error, "exit_code", 2)
    if not message:
        raise SystemExit(code)
    if getattr(error, "option_name", None) == "--env-file":
        _fail("--env-file goes before the command: codemojex --env-file FILE COMMAND", code)
    option = getattr(error, "param", None)
    # Typer's error for a missing option has no message of its own, unlike the one for an invalid value.
    if isinstance(option, TyperOption) and option.required and not getattr(error, "message", ""):
        message = f"{option.opts[0]} is required. {option.help}"
    path = "codemojex" if context is None else context.command_path
    _fail(f"{' '.join(message.split()).rstrip('.')}. See `{path} --help`.".replace("?.", "?"), code)


def _error_message(error: Exception) -> str | None:
    """Return the message for an expected error, or None for a bug."""
    from telegram.error import InvalidToken

    import emq
    from codemojex.cli.bot_api import explain_rejected_token
    from codemojex.config.settings import read_settings
    from codemojex.store.errors import SchemaMissing, StoreError

    if isinstance(error, InvalidToken):
        # Do not show the library's own message, because it contains the token.
        return explain_rejected_token(read_settings())
    if isinstance(error, SchemaMissing):
        return f"{_saved_games_prefix()}{error}{_setting_location_suffix(str(error))}"
    if isinstance(error, CommandError | EnvFileError | emq.EmqError | StoreError):
        return f"{error}{_setting_location_suffix(str(error))}"
    if isinstance(error, UnicodeEncodeError):
        return f"A path or setting cannot be encoded as {error.encoding}; use UTF-8 text and a UTF-8 locale."
    if isinstance(error, PermissionError) and error.filename:
        return f"{error.strerror} for user {os.geteuid()}: {Path(str(error.filename)).absolute()}"
    if isinstance(error, OSError) and error.errno is not None:
        return f"{error.strerror}: {error.filename}" if error.filename else f"{error.strerror}."
    return None


def _saved_games_prefix() -> str:
    """Return a prefix that says where `play` keeps its games, if it has any that were expected in the database."""
    from codemojex.config.settings import read_settings
    from codemojex.local.saved_games import SAVED_GAMES_FOLDER

    try:
        settings = read_settings()
    except (CommandError, EnvFileError):  # `init` has not written them yet
        return ""
    folder = settings.home / SAVED_GAMES_FOLDER
    if settings.database_url is not None or not os.path.isdir(folder):
        return ""
    return (
        "`codemojex play` keeps its games apart from the bot's. To see them, run "
        f"`CODEMOJEX_HOME={shlex.quote(str(folder))} codemojex console`. "
    )


def _setting_location_suffix(message: str) -> str:
    """Return a suffix that says where the settings file sets the URL that ``message`` is about, or "".

    DATABASE_URL and REDIS_URL are validated on first use, so their errors do not include a location.
    """
    for name in ("DATABASE_URL", "REDIS_URL"):
        with contextlib.suppress(EnvFileError, OSError):
            if (
                message.startswith(name)
                and (file := current_file())
                and find_sources([name], file)[name].line
            ):
                return f" ({name} is set in {file.locate(name)})"
    return ""


def _fail(text: str, code: int) -> NoReturn:
    for message in text.splitlines():
        echo(f"codemojex: {message}", err=True)
    raise SystemExit(code)


def make_streams_usable() -> None:
    """Reopen any closed standard stream on /dev/null, and switch the streams and arguments to UTF-8.

    Otherwise the next socket or file would get a closed stream's descriptor, which event loops reject.
    """
    sys.argv = [os.fsencode(word).decode("utf-8", "surrogateescape") for word in sys.argv]
    for number, name, mode in ((0, "stdin", "r"), (1, "stdout", "w"), (2, "stderr", "w")):
        try:
            os.fstat(number)
        except OSError:
            null_fd = os.open(os.devnull, os.O_RDONLY if mode == "r" else os.O_WRONLY)
            if null_fd != number:
                os.dup2(null_fd, number)
                os.close(null_fd)
            setattr(sys, name, open(number, mode, encoding="utf-8", closefd=False))  # noqa: SIM115
        stream = getattr(sys, name)
        if isinstance(stream, io.TextIOWrapper) and stream.encoding.lower().replace("-", "") != "utf8":
            stream.reconfigure(encoding="utf-8", errors="replace")
    if isinstance(sys.stdout, io.TextIOWrapper) and sys.stdout.errors == "strict":
        sys.stdout.reconfigure(errors="backslashreplace")  # so that non-UTF-8 file names can be printed


# The sections of `--help` and the order of their commands.
_SECTIONS = {
    "Get started": ("play", "init", "up", "deploy"),
    "Run one role": ("bot", "worker", "notifier"),
    "Monitor and diagnose": ("doctor", "alerts", "console", "stats", "trace", "audit", "repair", "settings"),
    "Administer": ("player", "game", "broadcast", "maintenance", "notices", "updates", "webhook", "queue"),
    "Database": ("db", "backup", "restore"),
    "Load test": ("swarm",),
}
_SECTION_BY_COMMAND = {name: section for section, names in _SECTIONS.items() for name in names}
# These work on the running bot. The others start a bot or take part in an upgrade, so they use the newest build.
_SERVICE_BUILD_COMMANDS = {*_SECTIONS["Monitor and diagnose"], *_SECTIONS["Administer"]} - {"settings"}


class _SectionedGroup(TyperGroup):
    """A command group that lists its commands in the order of `_SECTIONS`, followed by any others."""

    def list_commands(self, ctx: Any) -> list[str]:
        """Return the command names in display order."""
        return list(dict.fromkeys([*_SECTION_BY_COMMAND, *super().list_commands(ctx)]))

    def format_help(self, ctx: Any, formatter: Any) -> None:
        """Put each command in its section, then show the help."""
        for name, subcommand in self.commands.items():
            if isinstance(subcommand, TyperCommand | TyperGroup):
                subcommand.rich_help_panel = _SECTION_BY_COMMAND.get(name)
        super().format_help(ctx, formatter)


app = typer.Typer(
    name="codemojex",
    cls=_SectionedGroup,
    no_args_is_help=True,
    pretty_exceptions_enable=False,
    context_settings={"help_option_names": ["-h", "--help"]},
)
app.add_typer(database.db, name="db")
app.add_typer(players.app, name="player")
app.add_typer(games.app, name="game")
app.add_typer(notices.app, name="notices")
app.add_typer(updates.app, name="updates")
app.add_typer(webhook.app, name="webhook")
app.command("backup")(database.backup)
app.command("restore")(database.restore)
app.command("doctor")(checks.doctor)
app.command("alerts")(alerts.alerts)
app.command("audit")(checks.audit)
app.command("repair")(checks.repair)
app.command("trace")(trace.trace)
app.command("stats")(stats.stats)
app.command("broadcast")(broadcast.broadcast)
app.command("maintenance")(maintenance.maintenance)
app.command("init")(setup.init)
app.command("deploy")(deploy)
app.command("settings")(show_settings)
app.command("swarm")(command.swarm)


def main() -> None:
    """Run the command line."""
    make_streams_usable()
    # The data folder holds the secrets of open games, so other users must not read it.
    os.umask(0o077)
    runtime.skip_final_collection()
    with runtime.reduced_gc():  # most objects that a command creates live until it exits
        run(app)


def _version(requested: bool) -> None:
    if requested:
        echo(version("codemojex"))
        raise typer.Exit


@app.callback()
def _options(
    context: typer.Context,
    env_file: Annotated[
        Path | None, typer.Option(metavar="FILE", help="Read settings from FILE instead of .env.")
    ] = None,
    _: Annotated[
        bool, typer.Option("--version", callback=_version, is_eager=True, help="Show the version and exit.")
    ] = False,
) -> None:
    """Run and administer codemojex, a Mastermind-style Telegram game."""
    if env_file is not None:
        _use_settings_file(context, env_file)
    if context.invoked_subcommand in _SERVICE_BUILD_COMMANDS:
        hand_over_to_service_build()


def _use_settings_file(context: typer.Context, env_file: Path) -> None:
    if context.invoked_subcommand in ("play", "swarm"):
        context.fail(
            f"--env-file cannot be used with {context.invoked_subcommand}, which reads no settings file"
        )
    path = Path(os.path.expanduser(env_file))  # shells do not expand --env-file=~/file
    context.ensure_object(contextlib.ExitStack).enter_context(using_file(path))


def _run(*, upgrade: bool = False, set_up: bool = False, **roles: bool) -> None:
    from codemojex.process.alerts import load_with_alerts
    from codemojex.process.right_database import has_backup_catalog
    from codemojex.process.run import Roles, run
    from emq.scripts import read_all
    from emq.support.output import outlive_terminal

    read_all()  # an upgrade may replace the Lua files while this process runs
    outlive_terminal()  # otherwise Python exits with 120, because it cannot flush the last log lines
    try:
        settings = load_settings()
    except CommandError:
        settings = runtime.run(lambda: load_with_alerts(load_settings, Roles(**roles).main))
    restrict_settings_file()
    upgrade = upgrade and settings.database_url is None  # never auto-upgrade a database that may be shared
    # If the bot ran before, an empty database means lost data, even if this folder has no backup of it.
    create = set_up and not has_backup_catalog(settings)
    runtime.run(lambda: run(settings, Roles(**roles), upgrade=upgrade, create=create))


@app.command()
def bot(
    notifier: Annotated[
        bool,
        typer.Option(
            "--notifier/--no-notifier",
            help="Send messages from this process, or leave sending to `codemojex notifier`.",
        ),
    ] = True,
) -> None:
    """Run the bot, which receives updates, admits guesses and sends replies."""
    _run(bot=True, notifier=notifier)


@app.command()
def worker() -> None:
    """Run a worker, which scores guesses.

    You can run several of these processes, on any machines that can reach the database and the queue server.
    """
    _run(worker=True)


@app.command()
def notifier() -> None:
    """Run a notifier, which sends messages.

    You can run several of these processes, on any machines that can reach the database and the queue server.
    """
    _run(notifier=True)


@app.command()
def up(
    set_up: Annotated[
        bool,
        typer.Option("--setup", help="Create the tables if DATABASE_URL names a new database."),
    ] = False,
) -> None:
    """Run all roles in one process. Only a bot token is required.

    Without DATABASE_URL it creates and migrates its own SQLite database.
    """
    _run(bot=True, worker=True, notifier=True, upgrade=True, set_up=set_up)


@app.command()
def play(
    secret: Annotated[
        str,
        typer.Option(
            help="Use this secret code in every game where it is valid. The code's length sets the level."
        ),
    ] = "",
    keyboard: Annotated[
        str,
        typer.Option(help="first, easy, normal, hard or expert. By default, the level rises as you win."),
    ] = "",
    mode: Annotated[
        str, typer.Option(help="Feedback per guess: pegs (marks), classic (points) or blind (none).")
    ] = "pegs",
    theme: Annotated[str, typer.Option(help="The emoji theme.")] = "fruit",
    ephemeral: Annotated[bool, typer.Option("--ephemeral", help="Do not save games.")] = False,
    web: Annotated[bool, typer.Option("--web", help="Play in a browser, with several players.")] = False,
) -> None:
    """Play locally against a simulated Telegram. No token is needed.

    In a terminal, it opens a chat with a game ready; /quit leaves it. With --web, it serves a local page where several
    people can play in private chats, in groups and in the Mini App. With piped input, it sends each line as a message,
    prints the replies, and exits after the last one.
    """
    if sys.stderr.isatty():
        echo("Starting a game …", err=True)  # loading takes a few seconds on a slow machine
    from codemojex.local.play import play_locally
    from codemojex.local.play_options import PlayOptions

    options = PlayOptions(secret, keyboard, mode, theme, ephemeral, web)
    raise SystemExit(runtime.run(lambda: play_locally(options)))


# Pass the arguments after `queue` to emq unchanged.
_PASS_THROUGH_SETTINGS = {
    "allow_extra_args": True,
    "allow_interspersed_args": False,
    "ignore_unknown_options": True,
    "help_option_names": [],
}


def _complete_queue_commands(context: typer.Context, incomplete: str) -> list[tuple[str, str]]:
    """Return shell completions for the subcommands of `queue`."""
    from emq.cli.main import app

    commands = {} if context.params.get("words") else getattr(_cached_command(app), "commands", {})
    return [
        (name, subcommand.get_short_help_str())
        for name, subcommand in commands.items()
        if name.startswith(incomplete)
    ]


@app.command("queue", context_settings=_PASS_THROUGH_SETTINGS)
def queue(
    context: typer.Context,
    words: Annotated[list[str] | None, typer.Argument(autocompletion=_complete_queue_commands)] = None,
) -> None:
    """Run an `emq` command against the configured queue server."""
    from codemojex.cli.queue_access import (
        default_console_queues,
        queues_modified_by_command,
        require_own_queues,
    )
    from codemojex.monitoring.queues import work_by_queue
    from codemojex.process.connections import queue_address, with_own_folder
    from emq.cli.main import app
    from emq.monitoring.work_names import naming_work

    words = words or []
    if {"-h", "--help", "--version"} & set(words) or not words:
        raise SystemExit(_cached_command(app)(words, prog_name=context.command_path, standalone_mode=False))
    settings = runtime.run(lambda: with_own_folder(read_settings()))
    with queue_address(settings) as url, naming_work(work_by_queue(settings)):
        console_queues = default_console_queues(words, settings)
        if names := queues_modified_by_command(words) + console_queues:
            runtime.run(lambda: require_own_queues(settings, names))
        os.environ["REDIS_URL"] = url  # emq reads its URL from here
        defaults = {"console": {"queues": console_queues}}
        code = _cached_command(app)(
            words, prog_name=context.command_path, standalone_mode=False, default_map=defaults
        )
    raise SystemExit(code)


@app.command()
def console(
    listen: Annotated[
        str,
        typer.Option(
            metavar="[HOST:]PORT",
            help="Address to listen on. The default host is loopback; put any other behind a TLS proxy.",
        ),
    ] = "9280",
    as_json: Json = False,
) -> None:
    """Serve a live dashboard of health, games, guesses and queues.

    Open the address that it prints, which carries a login token. To choose the token, set CONSOLE_TOKEN.
    """
    settings = load_admin_settings()
    from codemojex.cli.queue_access import require_own_queues
    from codemojex.process.connections import with_own_folder
    from codemojex.process.console import serve_console

    async def serve() -> None:
        own_settings = await with_own_folder(settings)
        await require_own_queues(own_settings)  # needed because the console can modify jobs
        await serve_console(own_settings, listen, as_json)

    runtime.run(serve)


if __name__ == "__main__":
    main()
