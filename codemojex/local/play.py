"""Implement `codemojex play`: run the bot, a simulated Telegram and a terminal or web client in one process."""

from __future__ import annotations

import asyncio
import contextlib
import os
import shutil
import sys
import tempfile
from collections.abc import AsyncIterator, Iterator, Mapping
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import Any

from pydantic import SecretStr
from sqlalchemy import Connection

from codemojex.bot.handlers import command_table
from codemojex.config.errors import CommandError
from codemojex.config.settings import Settings, read_settings
from codemojex.game.keyboards import DEFAULT_THEME, THEMES, Keyboard, keyboard
from codemojex.game.pins import Slots, no_pins
from codemojex.game.refusals import DayOver
from codemojex.local import saved_games
from codemojex.local.play_options import GameSetup, PlayOptions, read_options
from codemojex.local.play_servers import server_overrides
from codemojex.local.telegram import Event, LocalTelegram, Options, Person
from codemojex.local.terminal import ChatContext, Key, assign_letters, chat
from codemojex.local.waiting_game import WaitingGame
from codemojex.local.web import Listener, People, Site, Storage, Symbols
from codemojex.local.web.listener import free_address
from codemojex.monitoring.queries.backlog import has_pending_work
from codemojex.outbound.app_links import group_app_link
from codemojex.outbound.limits.rate_limits import Budgets
from codemojex.play.admission import routing
from codemojex.play.aids import drafts
from codemojex.play.outbox import addressees
from codemojex.play.people import languages
from codemojex.play.rooms import game_options, games, rooms
from codemojex.play.rooms.game_options import RequestedOptions
from codemojex.play.rooms.games import GameView
from codemojex.play.rooms.rooms import ChatRef
from codemojex.play.views import boards
from codemojex.process import run, wiring
from codemojex.process.supervisor import Supervisor
from codemojex.process.wiring import App
from codemojex.telemetry.logs import start_logs
from codemojex.texts import texts_in
from codemojex.texts.console import ConsoleTexts, console
from codemojex.texts.markup import to_plain_text
from codemojex.texts.symbols import vocabulary

# In POSIX order of precedence: the first variable that is set wins.
_LOCALE_VARIABLES = ("LC_ALL", "LC_MESSAGES", "LANG")


class CurrentGame:
    """Tracks the game that a person is currently playing, and the person's language."""

    def __init__(self, app: App, person: Person, board: Keyboard) -> None:
        self._app = app
        self._id = person.id
        self._name = person.name
        self._board = board
        self._pins = no_pins(board.places)
        self._client_language = person.user.language_code
        self._language = languages.language_for(self._client_language)

    @classmethod
    async def load(cls, app: App, person: Person, defaults: RequestedOptions) -> CurrentGame:
        """Load the person's saved state. ``defaults`` select the keyboard to show while no game is running."""
        player_level = await app.store.read(lambda tx: game_options.last_level_of_player(tx, person.id))
        current_game = cls(
            app, person, keyboard(defaults.theme or DEFAULT_THEME, defaults.level or player_level)
        )
        await current_game.refresh()
        return current_game

    def keys(self) -> list[Key]:
        """Return (letter, emoji, name) for each symbol on the current game's keyboard, or on the default keyboard."""
        return assign_letters(self._board.chars, self.words())

    def pins(self) -> Slots:
        """Return the symbol pinned to each place of a guess."""
        return self._pins

    def words(self) -> ConsoleTexts:
        """Return the terminal's texts in the player's language."""
        return console(self._language)

    async def refresh(self) -> None:
        """Reload the keyboard, pins and language from the database."""
        await self._app.store.transact(self._refresh)

    async def follow(self, events: AsyncIterator[Event]) -> None:
        """Reload the state after each of the bot's actions."""
        async for _ in events:
            await self.refresh()

    async def greeting(self) -> str:
        """Return the running game's status and past guesses as text, or "" if no game is running."""
        return await self._app.store.transact(self._greeting)

    def _refresh(self, tx: Connection) -> None:
        game = self._running_game(tx)
        self._board = self._board if game is None else game.keyboard
        self._pins = no_pins(self._board.places)
        if game is not None:
            self._pins = drafts.load_pins(tx, game, self._id)
        self._language = addressees.known_languages(tx, [self._id]).get(
            self._id, languages.language_for(self._client_language)
        )

    def _greeting(self, tx: Connection) -> str:
        game = self._running_game(tx)
        if game is None:
            return ""
        view, texts = boards.board(tx, game.id, self._id), texts_in(self._language)
        past_guesses = self.words().past_guesses(boards.delivered_guesses(tx, game, self._id))
        slots = drafts.load_pins(tx, game, self._id)
        status = [*texts.board(view, datetime.now(UTC)), *([texts.pinned(slots)] if any(slots) else [])]
        return "\n\n".join(filter(None, [past_guesses, *map(to_plain_text, status)]))

    def _running_game(self, tx: Connection) -> GameView | None:
        now = datetime.now(UTC)
        room = rooms.enter(tx, ChatRef(id=self._id, type="private", title=self._name), now)
        with contextlib.suppress(DayOver):
            room = routing.find_room(tx, self._id, room, now, self._app.settings.daily_tz)
        return games.find_open_game(tx, room)


def locale_language(environ: Mapping[str, str]) -> str:
    """Return the language of the locale in ``environ`` if it is supported, or else English."""
    locale = next((environ[name] for name in _LOCALE_VARIABLES if environ.get(name)), None)
    return languages.language_for(locale and locale.partition(".")[0])


_START_TIMEOUT_S = 30.0
_ANSWER_TIMEOUT_S = 60.0


async def play_locally(options: PlayOptions) -> int:
    """Play locally until the terminal's input ends or, with the web client, until Ctrl-C.

    Returns:
        The exit code, which is 0 if every guess was answered.

    Raises:
        CommandError, and anything that `codemojex.process.run.run` raises.
    """
    setup = read_options(options)
    isolation = await server_overrides(read_settings(_env_file=None, webhook_url=None))
    with (
        _home_folder(options.ephemeral) as home,
        saved_games.lock_folder(home),
        contextlib.ExitStack() as stack,
    ):
        listener = (
            stack.enter_context(contextlib.closing(Listener(home / "page.key"))) if options.web else None
        )
        app_listen = free_address()
        # Only the web client can show the Mini App, so the terminal gets no URL for it.
        app_url = f"http://{app_listen}/" if options.web else None
        # Turn privacy mode off for the web client, because the bot must see guesses typed in its group chats.
        async with _running_telegram(
            home, Options(privacy=not options.web, main_web_app=app_url)
        ) as telegram:
            # Ignore any .env file, because it holds the settings of a real bot. Environment variables still apply.
            settings = read_settings(
                _env_file=None,
                codemojex_home=home,
                telegram_token=SecretStr(telegram.token),
                telegram_api_url=telegram.url,
                telegram_proxy=None,
                webhook_url=None,
                miniapp_url=app_url,
                miniapp_listen=app_listen,
                guesses_per_second=0,  # a local player needs no flood protection
                acts_per_second=0,
                **isolation,
            )
            with (home / "play.log").open("a", encoding="utf-8") as log:
                start_logs(settings, log)
                return await _play(telegram, settings, setup, options, listener)


async def _play(
    telegram: LocalTelegram,
    settings: Settings,
    setup: GameSetup,
    options: PlayOptions,
    listener: Listener | None,
) -> int:
    """Run the system together with the terminal or web client. When either ends, stop the other."""
    loop, web = asyncio.get_running_loop(), options.web
    # Create the player before the bot starts, because it may send them messages left over from the previous run.
    person = None if web else _create_terminal_player(telegram)
    app_started: asyncio.Future[tuple[wiring.App, Supervisor]] = loop.create_future()
    system_task = asyncio.create_task(
        run.run(
            settings,
            run.ALL_ROLES,
            overrides=wiring.Overrides(
                setup.defaults,
                setup.secret,
                Budgets.loopback(),
                simulated=True,
                miniapp_host=None if listener is None else listener.origin,
            ),
            upgrade=True,
            started=lambda app, supervisor: app_started.set_result((app, supervisor)),
        )
    )
    startup_futures: list[asyncio.Future[Any]] = [system_task, app_started]
    await asyncio.wait(startup_futures, return_when=asyncio.FIRST_COMPLETED, timeout=_START_TIMEOUT_S)
    if system_task.done():
        await system_task  # re-raises the startup error, if any
        return int(not web)  # no error: the system was stopped during startup
    if not app_started.done():
        system_task.cancel()
        await asyncio.gather(system_task, return_exceptions=True)
        raise CommandError("the game did not start in time; see play/play.log in CODEMOJEX_HOME")
    app, supervisor = app_started.result()
    if person is None:
        client_task = asyncio.create_task(_run_web_client(telegram, settings, setup, listener))
    else:
        client_task = asyncio.create_task(_run_terminal(telegram, person, app, setup, options.ephemeral))
    try:
        await asyncio.wait([client_task, system_task], return_when=asyncio.FIRST_COMPLETED)
        # Ctrl-C stops the system, which is the normal exit for the web client. The terminal handles Ctrl-C itself.
        return client_task.result() if client_task.done() else int(not web)
    except TimeoutError:
        raise CommandError(
            f"no answer within {_ANSWER_TIMEOUT_S:g} s; see play/play.log in CODEMOJEX_HOME"
        ) from None
    finally:
        client_task.cancel()
        supervisor.stop()
        await asyncio.gather(client_task, return_exceptions=True)
        await system_task


def _create_terminal_player(telegram: LocalTelegram) -> Person:
    """Create the simulated Telegram user who plays at the terminal. Their language comes from the system locale."""
    language_code = locale_language(os.environ)
    return telegram.person(
        console(language_code).you(),
        id=saved_games.TERMINAL_PLAYER_ID,
        language_code=language_code,
        known=True,
    )


async def _run_terminal(
    telegram: LocalTelegram, person: Person, app: wiring.App, setup: GameSetup, ephemeral: bool
) -> int:
    """Run the terminal client for one person, interactively or on a pipe."""
    current_game = await CurrentGame.load(app, person, setup.defaults)
    greeting, is_tty = await current_game.greeting(), sys.stdin.isatty() and sys.stdout.isatty()
    waiting_game = WaitingGame(app, person)
    follow_task = asyncio.create_task(current_game.follow(person.events()))
    try:
        if is_tty and not greeting:
            await waiting_game.start()
            await _wait_until_idle(telegram, app, current_game)
        with _downloads_folder(app.settings.home, ephemeral) as folder:
            return await chat(
                person,
                settled=lambda: _wait_until_idle(telegram, app, current_game),
                keyboard=current_game.keys,
                context=ChatContext(
                    current_game.pins,
                    vocabulary().names,
                    current_game.words,
                    greeting,
                    folder,
                    waiting_game.make_way_for,
                ),
                choices=command_table().completions(),
                stdin=sys.stdin,
                stdout=sys.stdout,
                tty=is_tty,
            )
    finally:
        follow_task.cancel()
        await asyncio.gather(follow_task, return_exceptions=True)
        await waiting_game.discard()  # the next run may have other options


async def _run_web_client(
    telegram: LocalTelegram, settings: Settings, setup: GameSetup, listener: Listener | None
) -> int:
    """Serve the web client until cancelled."""
    roster = People(telegram)
    group_link = partial(group_app_link, telegram.world.options.username, telegram.token)
    storage = Storage(roster, settings.home / "page.json", group_link)
    storage.restore()
    roster.add_defaults()
    names = {symbol.char: symbol.name for theme in THEMES.values() for symbol in theme.symbols}
    site = Site(roster, Symbols(names, setup.board.chars), listener)
    await site.start()
    sys.stdout.write(f"codemojex: open {site.url} in a browser; Ctrl-C here ends the game.\n")
    sys.stdout.flush()
    try:
        await storage.autosave()
    finally:
        await site.stop()
    return 0


async def _wait_until_idle(telegram: LocalTelegram, app: wiring.App, current_game: CurrentGame) -> None:
    """Wait until every update is confirmed, every guess is scored and every reply is delivered.

    Raises:
        TimeoutError: the system was still busy after a minute.
    """
    async with asyncio.timeout(_ANSWER_TIMEOUT_S):
        # Poll, because no single signal covers Telegram, the queue and the database.
        while await _is_busy(telegram, app):  # noqa: ASYNC110
            await asyncio.sleep(0.01)
        # If this input started a game, the next input must be read with the new game's letters.
        await current_game.refresh()


async def _is_busy(telegram: LocalTelegram, app: wiring.App) -> bool:
    return bool(telegram.pending()) or await app.store.read(has_pending_work)


@contextlib.contextmanager
def _home_folder(ephemeral: bool) -> Iterator[Path]:
    """Yield the folder for saved games: a temporary one if ``ephemeral``, or else a subfolder of the home folder.

    The home folder itself is not used, because it may hold a real bot's data.
    """
    if not ephemeral:
        settings = read_settings(_env_file=None)
        old_home = settings.codemojex_home.expanduser()  # early 0.1.0 ignored XDG_DATA_HOME
        if outcome := saved_games.import_legacy_games(old_home, settings.make_home(is_for_bot=False)):
            sys.stderr.write(f"codemojex: {outcome}\n")
        home = settings.home / saved_games.SAVED_GAMES_FOLDER
        home.mkdir(mode=0o700, exist_ok=True)
        yield home
        return
    folder = Path(tempfile.mkdtemp(prefix="codemojex-"))
    try:
        yield folder
    finally:
        shutil.rmtree(folder, ignore_errors=True)


@contextlib.contextmanager
def _downloads_folder(home: Path, ephemeral: bool) -> Iterator[Path]:
    """Yield the folder for files that the bot sends. A temporary one is removed afterwards only if it is empty."""
    if not ephemeral:
        yield home / "downloads"
        return
    folder = Path(tempfile.mkdtemp(prefix="codemojex-downloads-"))
    try:
        yield folder
    finally:
        with contextlib.suppress(OSError):
            folder.rmdir()


@contextlib.asynccontextmanager
async def _running_telegram(home: Path, options: Options) -> AsyncIterator[LocalTelegram]:
    telegram = LocalTelegram(state=home / "telegram.json", options=options)
    await telegram.start()
    try:
        yield telegram
    finally:
        await telegram.stop()
