"""What an operator can set, read from the environment and from a `.env` file, with the names there that nothing reads.

Source: `.env.example`, which a test keeps equal to this file.
"""

from __future__ import annotations

import logging
import os
import re
from collections.abc import Mapping
from dataclasses import dataclass
from difflib import get_close_matches
from enum import StrEnum
from pathlib import Path
from typing import Annotated, Any, Literal, cast
from urllib.parse import urlsplit
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

from dotenv import dotenv_values
from pydantic import AfterValidator, BeforeValidator, Field, SecretStr, ValidationError, model_validator
from pydantic_core import ErrorDetails
from pydantic_settings import BaseSettings, PydanticBaseSettingsSource, SettingsConfigDict

log = logging.getLogger(__name__)

_QUEUE_NAME = re.compile(r"[A-Za-z0-9._-]{1,128}")
WEBHOOK_SECRET = re.compile(r"[A-Za-z0-9_-]{1,256}")
_WITH_USER = re.compile(r"https?://[^/?#@\[\]\s]*@[^/?#@\s]+([/?#][^@\s]*)?")
_LISTEN = re.compile(r"(?P<host>\[[0-9A-Fa-f:.]+\]|[^\s:\[\]]+):(?P<port>[0-9]{1,5})")


class BadSettings(Exception):  # named for what is wrong
    """A variable is missing or has a value that cannot work; the text names it and the cure."""


class LogFormat(StrEnum):
    """How a log line is written: for a person, or for a machine."""

    TEXT = "text"
    JSON = "json"


def _blank_is_absent(value: object) -> object:
    """`NAME=` in an environment file means the same as no line at all."""
    return None if isinstance(value, str) and not value.strip() else value


def _no_slash(value: object) -> object:
    return value.rstrip("/") if isinstance(value, str) else value


def _is_web_root(value: str) -> str:
    if not value.startswith(("http://", "https://")):
        raise ValueError("it begins with http:// or https://")
    if "@" in value and not _WITH_USER.fullmatch(value):
        # The end of a password would be taken for the host, and sentences name the host.
        raise ValueError(
            "a user name or password with @ / ? # [ or ] in it is percent-encoded, as in %40 for @"
        )
    return value


def _is_queue_name(value: str) -> str:
    if not _QUEUE_NAME.fullmatch(value) or value == "emq":
        raise ValueError("a queue name is 1 to 128 of A-Z a-z 0-9 . _ - and not emq")
    return value


def _is_public(value: str | None) -> str | None:
    """An address that Telegram can post to."""
    if value is None:
        return None
    parts = urlsplit(_is_web_root(value))
    if not parts.hostname or parts.port == 0 or parts.query or parts.fragment:
        raise ValueError("it is an address like https://example.org/telegram, without ? and #")
    return value


def _is_address(value: str) -> str:
    found = _LISTEN.fullmatch(value)
    if found is None or int(found["port"]) > 65_535:
        raise ValueError("it is host:port, like 127.0.0.1:8080 or [::1]:8080")
    return value


def _is_address_if_any(value: str | None) -> str | None:
    return None if value is None else _is_address(value)


def _is_secret(value: SecretStr | None) -> SecretStr | None:
    if value is not None and not WEBHOOK_SECRET.fullmatch(value.get_secret_value()):
        raise ValueError("Telegram takes 1 to 256 of A-Z a-z 0-9 _ -")
    return value


def _is_long_enough(value: SecretStr | None) -> SecretStr | None:
    if value is not None and len(value.get_secret_value()) < 16:
        raise ValueError("a token has 16 characters or more")
    return value


def _is_zone(value: str) -> str:
    try:
        ZoneInfo(value)
    except (ZoneInfoNotFoundError, ValueError, OSError):
        raise ValueError("there is no such time zone; take a name like Europe/Berlin or UTC") from None
    return value


QueueName = Annotated[str, AfterValidator(_is_queue_name)]
OptionalText = Annotated[str | None, BeforeValidator(_blank_is_absent)]


class Settings(BaseSettings):
    """Every variable the programs read. Field names are the variables' names in lower case."""

    model_config = SettingsConfigDict(
        env_file=".env", env_file_encoding="utf-8", extra="ignore", frozen=True, env_ignore_empty=True
    )

    @classmethod
    def settings_customise_sources(
        cls,
        settings_cls: type[BaseSettings],
        init_settings: PydanticBaseSettingsSource,
        env_settings: PydanticBaseSettingsSource,
        dotenv_settings: PydanticBaseSettingsSource,
        file_secret_settings: PydanticBaseSettingsSource,
    ) -> tuple[PydanticBaseSettingsSource, ...]:
        """A variable that is set to nothing in the environment takes back what `.env` says of it."""

        def not_taken_back() -> dict[str, Any]:
            blank = {name.lower() for name, value in os.environ.items() if not value}
            return {name: value for name, value in dotenv_settings().items() if name.lower() not in blank}

        return init_settings, env_settings, cast(PydanticBaseSettingsSource, not_taken_back)

    telegram_token: SecretStr | None = None
    telegram_api_url: Annotated[str, BeforeValidator(_no_slash), AfterValidator(_is_web_root)] = (
        "https://api.telegram.org"
    )
    database_url: OptionalText = None
    redis_url: OptionalText = None
    codemojex_home: Path = Path("~/.local/share/codemojex")

    guess_queue: QueueName = "cm"
    notify_queue: QueueName = "cm.notify"
    guess_shards: int = Field(1, ge=1, le=64)
    worker_lease_ms: int = Field(30_000, ge=1_000, le=3_600_000)
    worker_batch: int = Field(100, ge=1, le=500)

    webhook_url: Annotated[OptionalText, AfterValidator(_is_public)] = None
    webhook_listen: Annotated[str, AfterValidator(_is_address)] = "127.0.0.1:8080"
    webhook_secret: Annotated[SecretStr | None, AfterValidator(_is_secret)] = None

    daily_tz: Annotated[str, AfterValidator(_is_zone)] = "UTC"
    guesses_alone: int | None = Field(None, ge=1, le=1_000)
    guesses_group: int = Field(30, ge=1, le=1_000)
    guesses_per_second: float = Field(1.0, ge=0)
    guesses_burst: int = Field(3, ge=1, le=1_000)
    acts_per_second: float = Field(1.0, ge=0)
    sweep_seconds: float = Field(5.0, gt=0)
    sweep_after_seconds: float = Field(20.0, gt=0)
    notices_kept_days: int = Field(0, ge=0, le=36_500)
    games_kept_days: int = Field(0, ge=0, le=36_500)
    poison_kept_days: int = Field(0, ge=0, le=36_500)

    ops_listen: Annotated[OptionalText, AfterValidator(_is_address_if_any)] = None
    console_token: Annotated[SecretStr | None, AfterValidator(_is_long_enough)] = None
    sentry_dsn: SecretStr | None = None

    log_level: Literal["DEBUG", "INFO", "WARNING", "ERROR"] = "INFO"
    log_format: LogFormat = LogFormat.TEXT

    @model_validator(mode="after")
    def _two_queues(self) -> Settings:
        """One queue for both would have each kind of worker set the other's jobs aside."""
        if self.guess_queue == self.notify_queue:
            raise ValueError("GUESS_QUEUE and NOTIFY_QUEUE are the same; give each its own name")
        added = re.compile(rf"{re.escape(self.guess_queue)}\.\d+")
        if self.guess_shards > 1 and added.fullmatch(self.notify_queue):
            raise ValueError(
                "NOTIFY_QUEUE is named like a queue that GUESS_SHARDS adds; give it another name"
            )
        return self

    @property
    def coach_queue(self) -> str:
        """The queue of questions to the coach."""
        return f"{self.guess_queue}.coach"

    @property
    def home(self) -> Path:
        """The folder for embedded state, with `~` resolved; without CODEMOJEX_HOME where XDG_DATA_HOME wants it."""
        data = Path(os.environ.get("XDG_DATA_HOME", ""))
        if "codemojex_home" not in self.model_fields_set and data.is_absolute():
            return data / "codemojex"
        return self.codemojex_home.expanduser()

    @property
    def overlooked_home(self) -> Path | None:
        """The default folder, if it has a database and XDG_DATA_HOME, which 80f80da ignored, leads to none."""
        default = self.codemojex_home.expanduser()
        there, here = (os.path.exists(folder / "codemojex.sqlite3") for folder in (default, self.home))
        return default if self.database_url is None and there and not here else None

    @property
    def listen_on(self) -> tuple[str, int]:
        """Host and port of WEBHOOK_LISTEN."""
        return _host_and_port(self.webhook_listen)

    @property
    def ops_on(self) -> tuple[str, int] | None:
        """Host and port of OPS_LISTEN; None where nobody is to be answered."""
        return None if self.ops_listen is None else _host_and_port(self.ops_listen)

    def make_home(self) -> Path:
        """Make the home folder, for this user alone, where there is none.

        Raises:
            BadSettings: it cannot be made; the text says why.
        """
        if "codemojex_home" in self.model_fields_set and not self.home.parent.exists():
            log.warning("CODEMOJEX_HOME: %s is made, with folders above it that were not there", self.home)
        try:
            self.home.mkdir(mode=0o700, parents=True, exist_ok=True)
        except OSError as error:
            raise BadSettings(
                f"CODEMOJEX_HOME: the folder {self.home} cannot be made: {error.strerror}. Name one that you can write."
            ) from None
        return self.home

    @property
    def store_url(self) -> str:
        """DATABASE_URL, or the SQLite file in the home folder."""
        return self.database_url or f"sqlite:///{self.home / 'codemojex.sqlite3'}"

    def token(self) -> str:
        """The bot token.

        Raises:
            BadSettings: there is none; the text says where to get one.
        """
        if self.telegram_token is None or not self.telegram_token.get_secret_value().strip():
            raise BadSettings(
                "TELEGRAM_TOKEN is not set. Ask @BotFather for a token and set it, "
                "or run `codemojex play` for a game without one."
            )
        return self.telegram_token.get_secret_value().strip()


def settings_file() -> Path | None:
    """Return the absolute path of the settings file in use, or None if there is none."""
    path = Path(".env")
    return path.absolute() if path.is_file() or path.is_fifo() else None


def read_settings(**overrides: object) -> Settings:
    """The settings of this process.

    Raises:
        BadSettings: one line for each variable with a value that cannot work.
    """
    try:
        return Settings(**overrides)  # type: ignore[arg-type]  # pydantic checks each value itself
    except ValidationError as error:
        raise BadSettings("\n".join(_said(one) for one in error.errors())) from None


def _host_and_port(address: str) -> tuple[str, int]:
    host, _, port = address.rpartition(":")
    return host.strip("[]"), int(port)


def _said(error: ErrorDetails) -> str:
    """One wrong value in one line, like ``WORKER_BATCH: input should be ... (`codemojex settings` explains it)``."""
    what = error["msg"].removeprefix("Value error, ")
    if not error["loc"]:
        return f"{what} (`codemojex settings` explains it)"
    return f"{str(error['loc'][0]).upper()}: {what[:1].lower()}{what[1:]} (`codemojex settings` explains it)"


_ALIKE = 0.75
_ALMOST_THE_SAME = 0.85  # the environment is full of other programs' names


@dataclass(frozen=True, slots=True)
class UnknownName:
    """A name nothing reads, and the one that may have been meant; None where none is like it."""

    name: str
    meant: str | None


def unread_names(path: Path = Path(".env")) -> list[UnknownName]:
    """The names in an environment file that are no setting, in their order; none without a file."""
    known = [name.upper() for name in Settings.model_fields]
    try:
        names = list(dotenv_values(path, interpolate=False, encoding="utf-8"))
    except (OSError, UnicodeDecodeError):
        return []  # whoever reads the settings from it says so
    return [UnknownName(name, _meant(name.upper(), known)) for name in names if name.upper() not in known]


def misspelt_names(environment: Mapping[str, str] = os.environ) -> list[UnknownName]:
    """The names in the environment that are no setting, and almost one that is not set."""
    known = {name.upper() for name in Settings.model_fields}
    absent = sorted(known - {name.upper() for name in environment})
    found = []
    for name in environment:
        if name.upper() not in known and (close := get_close_matches(name, absent, 1, _ALMOST_THE_SAME)):
            found.append(UnknownName(name, close[0]))
    return found


def _meant(name: str, known: list[str]) -> str | None:
    """TELEGRAM_TOKN and TOKEN are both TELEGRAM_TOKEN; another program's name is none."""
    close = get_close_matches(name, known, 1, _ALIKE)
    words = set(name.split("_"))
    within = [each for each in known if words < set(each.split("_"))]
    return next(iter([*close, *within]), None)
