"""`codemojex play`: the whole system in one process, with a local Telegram and a terminal or web client."""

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
from codemojex.config.settings import BadSettings, Settings, read_settings
from codemojex.game.keyboards import DEFAULT_THEME, THEMES, Keyboard, keyboard
from codemojex.game.pins import Slots, no_pins
from codemojex.game.refusals import DayOver
from codemojex.local import saved_games
from codemojex.local.play_isolation import isolating_overrides
from codemojex.local.play_options import GameSetup, PlayOptions, read_options
from codemojex.local.telegram import Event, LocalTelegram, Options, Person
from codemojex.local.terminal import ChatContext, Key, chat, lettered
from codemojex.local.web import Listener, People, Site, Storage, Symbols
from codemojex.local.web.listener import free_address
from codemojex.monitoring.queries.backlog import unfinished
from codemojex.outbound.app_links import group_app_link
from codemojex.outbound.limits.rate_limits import Budgets
from codemojex.play.admission import routing
from codemojex.play.aids import drafts
from codemojex.play.outbox import addressees
from codemojex.play.people import languages
from codemojex.play.rooms import game_options, games, rooms
from codemojex.play.rooms.game_options import Wishes
from codemojex.play.rooms.games import GameView
from codemojex.play.rooms.rooms import ChatRef
from codemojex.play.views import boards
from codemojex.process import run, wiring
from codemojex.process.supervisor import Supervisor
from codemojex.process.wiring import App
from codemojex.telemetry.logs import start_logs
from codemojex.texts import texts_in
from codemojex.texts.console import ConsoleTexts, console
from codemojex.texts.markup import plain
from codemojex.texts.symbols import vocabulary

# POSIX' own order: the first that is set says it.
_LOCALES = ("LC_ALL", "LC_MESSAGES", "LANG")


class CurrentGame:
    """Follows the game that a person's guesses go to, and the language they are spoken to in."""

    def __init__(self, app: App, person: Person, board: Keyboard) -> None:
        self._app = app
        self._id = person.id
        self._name = person.name
        self._board = board
        self._pins = no_pins(board.places)
        self._told = person.user.language_code
        self._code = languages.language_for(self._told)

    @classmethod
    async def of(cls, app: App, person: Person, usual: Wishes) -> CurrentGame:
        """As it was left; ``usual``: what the next game is like where nobody says."""
        stands = await app.store.read(lambda tx: game_options.standing_level(tx, person.id))
        current = cls(app, person, keyboard(usual.theme or DEFAULT_THEME, usual.level or stands))
        await current.look()
        return current

    def keys(self) -> list[Key]:
        """(letter, emoji, name) of each symbol of the game that is on, or of the next one."""
        return lettered(self._board.chars, self.words())

    def pins(self) -> Slots:
        """What is pinned to each place of a guess."""
        return self._pins

    def words(self) -> ConsoleTexts:
        """The terminal's words in the player's language."""
        return console(self._code)

    async def look(self) -> None:
        """See how things stand now."""
        await self._app.store.transact(self._look)

    async def follow(self, events: AsyncIterator[Event]) -> None:
        """Look after each message of the bot."""
        async for _ in events:
            await self.look()

    async def greeting(self) -> str:
        """How the game stands that is on, and the guesses made in it; empty when none is."""
        return await self._app.store.transact(self._greeting)

    def _look(self, tx: Connection) -> None:
        game = self._game(tx)
        self._board = self._board if game is None else game.keyboard
        self._pins = no_pins(self._board.places)
        if game is not None:
            self._pins = drafts.pinned(tx, game, self._id)
        self._code = addressees.known(tx, [self._id]).get(self._id, languages.language_for(self._told))

    def _greeting(self, tx: Connection) -> str:
        game = self._game(tx)
        if game is None:
            return ""
        view, texts = boards.board(tx, game.id, self._id), texts_in(self._code)
        past = self.words().past(boards.told_guesses(tx, game, self._id))
        slots = drafts.pinned(tx, game, self._id)
        stands = [*texts.board(view, datetime.now(UTC)), *([texts.pinned(slots)] if any(slots) else [])]
        return "\n\n".join(filter(None, [past, *map(plain, stands)]))

    def _game(self, tx: Connection) -> GameView | None:
        now = datetime.now(UTC)
        room = rooms.enter(tx, ChatRef(id=self._id, type="private", title=self._name), now)
        with contextlib.suppress(DayOver):
            room = routing.find_room(tx, self._id, room, now, self._app.settings.daily_tz)
        return games.running(tx, room)


def locale_language(environ: Mapping[str, str]) -> str:
    """The language of the locale that ``environ`` names, where it is spoken here; else English."""
    named = next((environ[name] for name in _LOCALES if environ.get(name)), None)
    return languages.language_for(named and named.partition(".")[0])


_START_S = 30.0
_ANSWER_S = 60.0


async def play_here(options: PlayOptions) -> int:
    """Play on this machine until the input ends, or on a page until Ctrl-C.

    Returns:
        The exit code: 0 when every guess has its answer.

    Raises:
        BadSettings, and what `codemojex.process.run.run` raises.
    """
    chosen = read_options(options)
    isolation = await isolating_overrides(read_settings(_env_file=None, webhook_url=None))
    with _home(options.ephemeral) as home, saved_games.locked(home), contextlib.ExitStack() as stack:
        listener = (
            stack.enter_context(contextlib.closing(Listener(home / "page.key"))) if options.web else None
        )
        app_listen = free_address()
        app_url = (
            f"http://{app_listen}/" if options.web else None
        )  # only the web client can show the Mini App
        # On a page people talk in groups as well, where the bot is to see plain guesses.
        async with _telegram(home, Options(privacy=not options.web, main_web_app=app_url)) as telegram:
            # Only what the environment says counts: a .env file is a deployment's.
            settings = read_settings(
                _env_file=None,
                codemojex_home=home,
                telegram_token=SecretStr(telegram.token),
                telegram_api_url=telegram.url,
                telegram_proxy=None,
                webhook_url=None,
                miniapp_url=app_url,
                miniapp_listen=app_listen,
                guesses_per_second=0,  # one person at one keyboard floods nobody
                acts_per_second=0,
                **isolation,
            )
            with (home / "play.log").open("a", encoding="utf-8") as log:
                start_logs(settings, log)
                return await _play(telegram, settings, chosen, options, listener)


async def _play(
    telegram: LocalTelegram,
    settings: Settings,
    chosen: GameSetup,
    options: PlayOptions,
    listener: Listener | None,
) -> int:
    """Run the system, and the chat or the page beside it; the first to end ends the other."""
    loop, web = asyncio.get_running_loop(), options.web
    # Before the bot starts: it may have something to tell from the last time.
    person = None if web else _you(telegram)
    started: asyncio.Future[tuple[wiring.App, Supervisor]] = loop.create_future()
    system = asyncio.create_task(
        run.run(
            settings,
            run.EVERYTHING,
            overrides=wiring.Overrides(
                chosen.usual,
                chosen.secret,
                Budgets.loopback(),
                simulated=True,
                miniapp_host=None if listener is None else listener.origin,
            ),
            upgrade=True,
            started=lambda app, supervisor: started.set_result((app, supervisor)),
        )
    )
    either: list[asyncio.Future[Any]] = [system, started]
    await asyncio.wait(either, return_when=asyncio.FIRST_COMPLETED, timeout=_START_S)
    if system.done():
        await system  # raises what kept it from starting
        return int(not web)  # nothing did: it was told to stop before it had begun
    if not started.done():
        system.cancel()
        await asyncio.gather(system, return_exceptions=True)
        raise BadSettings("the game did not start in time; see play/play.log in CODEMOJEX_HOME")
    app, supervisor = started.result()
    if person is None:
        sitting = asyncio.create_task(_page(telegram, settings, chosen, listener))
    else:
        sitting = asyncio.create_task(_terminal(telegram, person, app, chosen, options.ephemeral))
    try:
        await asyncio.wait([sitting, system], return_when=asyncio.FIRST_COMPLETED)
        # A page is left with Ctrl-C, which ends the system: that is the way out. A terminal reads its own keys.
        return sitting.result() if sitting.done() else int(not web)
    except TimeoutError:
        raise BadSettings(f"no answer within {_ANSWER_S:g} s; see play/play.log in CODEMOJEX_HOME") from None
    finally:
        sitting.cancel()
        supervisor.stop()
        await asyncio.gather(sitting, return_exceptions=True)
        await system


def _you(telegram: LocalTelegram) -> Person:
    """Whoever sits here, with the language of this machine, as a phone tells Telegram that of its own."""
    code = locale_language(os.environ)
    return telegram.person(
        console(code).you(), id=saved_games.TERMINAL_PLAYER_ID, language_code=code, known=True
    )


async def _terminal(
    telegram: LocalTelegram, person: Person, app: wiring.App, chosen: GameSetup, ephemeral: bool
) -> int:
    """One person chats on this terminal, or from a pipe."""
    current = await CurrentGame.of(app, person, chosen.usual)
    following = asyncio.create_task(current.follow(person.events()))
    try:
        with _downloads(app.settings.home, ephemeral) as folder:
            return await chat(
                person,
                settled=lambda: _settled(telegram, app, current),
                keyboard=current.keys,
                context=ChatContext(
                    current.pins, vocabulary().names, current.words, await current.greeting(), folder
                ),
                choices=command_table().completions(),
                stdin=sys.stdin,
                stdout=sys.stdout,
                tty=sys.stdin.isatty() and sys.stdout.isatty(),
            )
    finally:
        following.cancel()
        await asyncio.gather(following, return_exceptions=True)


async def _page(
    telegram: LocalTelegram, settings: Settings, chosen: GameSetup, listener: Listener | None
) -> int:
    """Several people chat on a page, until this is cancelled."""
    crowd = People(telegram)
    group_link = partial(group_app_link, telegram.world.options.username, telegram.token)
    album = Storage(crowd, settings.home / "page.json", group_link)
    album.restore()
    crowd.settle()
    names = {symbol.char: symbol.name for theme in THEMES.values() for symbol in theme.symbols}
    site = Site(crowd, Symbols(names, chosen.board.chars), listener)
    await site.start()
    sys.stdout.write(f"codemojex: open {site.url} in a browser; Ctrl-C here ends the game.\n")
    sys.stdout.flush()
    try:
        await album.keep()
    finally:
        await site.stop()
    return 0


async def _settled(telegram: LocalTelegram, app: wiring.App, current: CurrentGame) -> None:
    """Return once every message is acknowledged, every guess scored and told, every reply sent and shown.

    Raises:
        TimeoutError: it did not come to rest within a minute.
    """
    async with asyncio.timeout(_ANSWER_S):
        # Asked again and again: no one signal covers Telegram, the queue and the database.
        while await _busy(telegram, app):  # noqa: ASYNC110
            await asyncio.sleep(0.01)
        await current.look()  # the letters of the next line are those of the game it opened


async def _busy(telegram: LocalTelegram, app: wiring.App) -> bool:
    return bool(telegram.pending()) or await app.store.read(unfinished)


@contextlib.contextmanager
def _home(ephemeral: bool) -> Iterator[Path]:
    """A folder that is gone afterwards, or one in the configured one: its top is a deployment's, with real players."""
    if not ephemeral:
        settings = read_settings(_env_file=None)
        old_home = settings.codemojex_home.expanduser()  # release 80f80da ignored XDG_DATA_HOME
        if outcome := saved_games.adopt(old_home, settings.make_home()):
            sys.stderr.write(f"codemojex: {outcome}\n")
        home = settings.home / saved_games.FOLDER
        home.mkdir(mode=0o700, exist_ok=True)
        yield home
        return
    folder = Path(tempfile.mkdtemp(prefix="codemojex-"))
    try:
        yield folder
    finally:
        shutil.rmtree(folder, ignore_errors=True)


@contextlib.contextmanager
def _downloads(home: Path, ephemeral: bool) -> Iterator[Path]:
    """A folder for what somebody asked to be given; it stays where there is something in it."""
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
async def _telegram(home: Path, options: Options) -> AsyncIterator[LocalTelegram]:
    telegram = LocalTelegram(state=home / "telegram.json", options=options)
    await telegram.start()
    try:
        yield telegram
    finally:
        await telegram.stop()
