"""Configures, starts and stops the system for one test."""

from __future__ import annotations

import asyncio
import contextlib
import random
from collections.abc import AsyncIterator, Mapping
from dataclasses import dataclass, field
from datetime import datetime
from pathlib import Path
from typing import Any

from pydantic import SecretStr

from codemojex.bot.handlers.games import read_options
from codemojex.config.settings import Settings, read_settings
from codemojex.game.keyboards import DEFAULT_THEME, easiest_level_for
from codemojex.local.telegram import LocalTelegram, Options
from codemojex.outbound.limits.rate_limits import Budgets
from codemojex.play.rooms.game_options import RequestedOptions
from codemojex.process.bot import FATAL_ERRORS
from codemojex.process.run import ALL_ROLES, open_parts
from codemojex.process.supervisor import Supervisor
from codemojex.process.wiring import Overrides
from codemojex.testing.clock import MovableClock
from codemojex.testing.game import Game
from codemojex.testing.logs import kept_log

SECRET = "🍎🍌🍇🍓🍒🍍"
# This URL appears only on buttons. Tests connect to the listener on loopback.
_MINIAPP_URL = "https://miniapp.invalid/"


@dataclass(frozen=True, slots=True)
class Setup:
    """The options of ``@pytest.mark.game``.

    Attributes:
        secret: the code to use in every game whose level and theme allow it. None draws a random one.
        usual: default arguments for `/new`, like ``hard classic``. Without a level, the game uses the easiest one that
            fits ``secret``, or the player's own level if there is no secret.
        dice: the random seed for secrets, room codes and hints. None uses real randomness.
        at: the clock's initial time. The default is now.
        privacy: enable Telegram's privacy mode, which hides group messages not addressed to the bot.
        strict: enforce Telegram's rate limits; the local Telegram responds with 429 beyond them.
        settings: overrides for the settings in ``.env.example``, with their names in lower case.
        miniapp_host: the origin of a local web client that frames the Mini App, for browser tests.
        miniapp: serve the Mini App on a free port, for `Participant.open_app`.
    """

    secret: str | None = SECRET
    usual: str = ""
    dice: int | None = None
    at: datetime | None = None
    privacy: bool = False
    strict: bool = False
    settings: Mapping[str, Any] = field(default_factory=dict)
    miniapp_host: str | None = None
    miniapp: bool = False

    @classmethod
    def of(cls, chosen: Mapping[str, Any]) -> Setup:
        """Build the options from the keywords of ``@pytest.mark.game``. Other keywords are settings.

        Raises:
            ValueError: a keyword is neither an option nor a setting.
        """
        setup_options = {name: value for name, value in chosen.items() if name in cls.__dataclass_fields__}
        setting_overrides = {name: value for name, value in chosen.items() if name not in setup_options}
        unknown_names = sorted(set(setting_overrides) - set(Settings.model_fields))
        if unknown_names:
            raise ValueError(f"@pytest.mark.game got unknown keywords: {', '.join(unknown_names)}")
        return cls(
            **{**setup_options, "settings": {**setup_options.get("settings", {}), **setting_overrides}}
        )


@dataclass(frozen=True, slots=True)
class Servers:
    """The queue server and database that a test uses."""

    redis_url: str
    queue: str
    database_url: str
    home: Path


@contextlib.asynccontextmanager
async def running_game(setup: Setup, servers: Servers) -> AsyncIterator[Game]:
    """Run the whole system, with no players yet, for the duration of the block."""
    clock = MovableClock(setup.at)
    options = Options(clock=clock.unix, privacy=setup.privacy, budgets=setup.strict)
    async with LocalTelegram(options=options) as telegram, contextlib.AsyncExitStack() as stack:
        settings = _build_settings(setup, servers, telegram)
        telegram.set_main_web_app(settings.miniapp_url)
        log = stack.enter_context(kept_log(settings))
        app, parts = await open_parts(stack, settings, ALL_ROLES, _overrides(setup, clock))
        supervisor = Supervisor(parts, fatal=FATAL_ERRORS)
        system_task = asyncio.create_task(supervisor.run(), name="the system under test")
        try:
            game = Game(telegram, app, clock, log)
            async with contextlib.aclosing(game.miniapps):
                await game.sweep()  # otherwise the sweep at startup would race with the test's first actions
                yield game
        finally:
            supervisor.stop()
            await system_task


def _overrides(setup: Setup, clock: MovableClock) -> Overrides:
    rng = random.SystemRandom() if setup.dice is None else random.Random(setup.dice)
    secret = None if setup.secret is None else tuple(setup.secret)
    budgets = Budgets() if setup.strict else Budgets.loopback()
    default_options = read_options(setup.usual.split())
    if secret is not None:
        default_options = default_options.with_defaults(
            RequestedOptions(easiest_level_for(secret, default_options.theme or DEFAULT_THEME))
        )
    return Overrides(
        default_options, secret, budgets, rng, clock, miniapp_host=setup.miniapp_host, catches_up=False
    )


def _build_settings(setup: Setup, servers: Servers, telegram: LocalTelegram) -> Settings:
    """Build the test's settings, ignoring the machine's environment."""
    defaults = {name: each.get_default() for name, each in Settings.model_fields.items()}
    test_values = {
        "telegram_token": SecretStr(telegram.token),
        "telegram_api_url": telegram.url,
        "database_url": servers.database_url,
        "redis_url": servers.redis_url,
        "guess_queue": servers.queue,
        "notify_queue": f"{servers.queue}.notify",
        "codemojex_home": servers.home,
        "backup_dir": "off",
        "guesses_per_second": 0.0,  # tests type faster than people
        "acts_per_second": 0.0,
        "miniapp_url": _MINIAPP_URL if setup.miniapp else None,
        "miniapp_listen": "127.0.0.1:0",
        "log_level": "DEBUG",
    }
    return read_settings(_env_file=None, **(defaults | test_values | dict(setup.settings)))
