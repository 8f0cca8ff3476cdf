"""The settings and their validation. `.env.example` documents them, and a test keeps the two in sync."""

from __future__ import annotations

import contextlib
import os
import re
import shlex
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from difflib import get_close_matches
from enum import StrEnum
from pathlib import Path
from types import EllipsisType
from typing import Annotated, Any, Literal
from urllib.parse import urlsplit
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

from pydantic import (
    AfterValidator,
    BeforeValidator,
    Field,
    PrivateAttr,
    SecretStr,
    ValidationError,
    ValidationInfo,
    field_validator,
    model_validator,
)
from pydantic_core import ErrorDetails, PydanticKnownError, PydanticUseDefault
from pydantic_settings import BaseSettings, PydanticBaseSettingsSource, SettingsConfigDict

from codemojex.config.env_file import EnvFile, EnvFileError
from codemojex.config.errors import CommandError
from codemojex.config.proxy import (
    STANDARD_PROXY_VARIABLES,
    Proxy,
    is_loopback,
    proxy_variable_for,
    standard_variables,
)
from codemojex.config.secret_files import FILE_VARIABLES
from codemojex.config.sources import current_file, find_sources
from codemojex.config.sources import settings_file as settings_file
from codemojex.config.unexpanded import SQLITE_URL, describe_unexpanded

_DEFAULT_HOME = Path("~/.local/share/codemojex")
_TELEGRAM_API = "https://api.telegram.org"
_ALL_INTERFACES = ("0.0.0.0", "::")  # noqa: S104
_QUEUE_NAME_PATTERN = re.compile(r"[A-Za-z0-9._-]{1,128}")
WEBHOOK_SECRET_PATTERN = re.compile(r"[A-Za-z0-9_-]{1,256}")
_BOT_ID_PATTERN = re.compile(r"\s*([0-9]{1,18}):")
_TOKEN_PATTERN = re.compile(r"(?<![0-9])[0-9]+:[A-Za-z0-9_-]")
_URL_WITH_USER = re.compile(r"https?://[^/?#@\[\]\s]*@[^/?#@\s]+([/?#][^@\s]*)?")
_WINDOWS_PATH = re.compile(r"[A-Za-z]:[\\/]|\.{0,2}\\")
_QUOTES = "\"'`«„“”\u2018\u2019"
_LISTEN_ADDRESS_PATTERN = re.compile(r"(?P<host>\[[0-9A-Fa-f:.]+\]|[^\s:\[\]]+):(?P<port>[0-9]{1,5})")


class BadSettings(CommandError):
    """A setting or argument is missing or invalid. The message names it and the fix."""


class LogFormat(StrEnum):
    """The log format: text for people or JSON for machines."""

    TEXT = "text"
    JSON = "json"


def _normalize_log_level(value: object) -> object:
    name = str(value).upper()
    return "WARNING" if name == "WARN" else name


def _lower(value: object) -> str:
    return str(value).lower()


def _refuse_windows_path(path: str) -> None:
    """Reject a Windows path, because it would be treated as a relative path and created in the current folder.

    The path is allowed if it already exists, because it may hold data.
    """
    if _WINDOWS_PATH.match(path) and not os.path.exists(path):
        raise ValueError("must not be a Windows path; use one like /var/lib/codemojex")


def _check_database_path(url: str | None) -> str | None:
    if match := SQLITE_URL.match(url or ""):
        _refuse_windows_path(match["path"])
    return url


def _check_folder(value: Path) -> Path:
    _refuse_windows_path(str(value))
    try:
        value.expanduser()
    except RuntimeError:
        raise ValueError("the user after ~ has no home folder; use an absolute path") from None
    return value


def _parse_backup_dir(value: object) -> Path | Literal["off"] | None:
    """Read the word `off` before it becomes a path, so that `./off` can still name a folder."""
    if isinstance(value, str) and value.lower() == "off":
        return "off"
    return None if value is None else _check_folder(Path(str(value)))


def _parse_chat_id(value: object) -> object:
    """Accept any dash as the minus sign of a group's id, because web pages and word processors replace it."""
    if value is None:
        return None
    text = re.sub(r"^[\u2010-\u2015\u2212]", "-", str(value))
    if not re.fullmatch(r"-?[1-9][0-9]{0,17}", text):
        raise ValueError("must be a chat's numeric id, like 123456789 or -1001234567890, not a name or link")
    return int(text)


def _strip_trailing_slash(value: object) -> object:
    return value.rstrip("/") if isinstance(value, str) else value


def _check_http_url(value: str) -> str:
    if not value.startswith(("http://", "https://")):
        raise ValueError("must start with http:// or https://")
    if "@" in value and not _URL_WITH_USER.fullmatch(value):
        # Otherwise part of the password could be parsed as the host name, which appears in error messages.
        raise ValueError(
            "@ / ? # [ and ] in a user name or password must be percent-encoded, as in %40 for @"
        )
    return value


def _check_proxy(value: str | None) -> str | None:
    if value is not None:
        Proxy.parse(value)
    return value


def is_queue_name(value: str) -> bool:
    """Return whether ``value`` is a valid name for a queue."""
    return bool(_QUEUE_NAME_PATTERN.fullmatch(value)) and value != "emq"


def _check_queue_name(value: str) -> str:
    if not is_queue_name(value):
        raise ValueError("must be 1 to 128 characters from A-Z a-z 0-9 . _ - and must not be emq")
    return value


def _check_webhook_url(value: str | None) -> str | None:
    """Validate the URL to which Telegram posts updates."""
    if value is None:
        return None
    _check_http_url(value)
    with contextlib.suppress(ValueError):  # the parser's error message may quote a password
        parts = urlsplit(value)
        if parts.hostname and parts.port != 0 and not parts.query and not parts.fragment:
            return value
    raise ValueError("must be a URL like https://example.org/telegram, without ? or #")


def _check_miniapp_url(value: str | None) -> str | None:
    if value is None:
        return None
    if "@" in value.partition("://")[2].partition("/")[0]:
        raise ValueError("must not contain a user name or password, because every player receives it")
    with contextlib.suppress(ValueError):  # the parser's error message may quote a password
        parts = urlsplit(value)
        is_secure = value.startswith("https://") or (
            value.startswith("http://") and is_loopback(parts.hostname or "")
        )
        if is_secure and parts.hostname and parts.port != 0 and not re.search(r"[?#\s]", value):
            return value
    raise ValueError(
        "must be an HTTPS URL like https://play.example.org/, without ?, # or spaces; "
        "http:// is allowed only for localhost"
    )


def _check_address(value: str) -> str:
    if value.startswith(":"):
        value = f"0.0.0.0{value}"  # noqa: S104
    match = _LISTEN_ADDRESS_PATTERN.fullmatch(value)
    if match is None or int(match["port"]) > 65_535:
        raise ValueError("must be host:port, like 127.0.0.1:8080 or [::1]:8080, or :8080 for all interfaces")
    return value


def _check_optional_address(value: str | None) -> str | None:
    return None if value is None else _check_address(value)


def _check_token(value: SecretStr | None) -> SecretStr | None:
    """Reject a token that was pasted together with other text. Telegram judges any other value."""
    text = "" if value is None else value.get_secret_value().strip()
    if (token := _TOKEN_PATTERN.search(text)) and (token.start() or re.search(r"[\s#]", text)):
        extra = 'a prefix such as "bot"' if token.start() else "a comment or other text after it"
        raise ValueError(f"must be only the token, like 123456789:AAHdqTcv, without {extra}")
    return value


def _check_webhook_secret(value: SecretStr | None) -> SecretStr | None:
    if value is not None and not WEBHOOK_SECRET_PATTERN.fullmatch(value.get_secret_value()):
        raise ValueError("must be 1 to 256 characters from A-Z a-z 0-9 _ -")
    return value


def _check_console_token(value: SecretStr | None) -> SecretStr | None:
    if value is not None and len(value.get_secret_value()) < 16:
        raise ValueError("must be at least 16 characters long")
    return value


def _check_time_zone(value: str) -> str:
    try:
        ZoneInfo(value)
    except (ZoneInfoNotFoundError, ValueError, OSError):
        raise ValueError("there is no such time zone; use a name like Europe/Berlin or UTC") from None
    return value


def _refuse_thousands_point(value: object) -> object:
    """Reject 1.000, which is a thousand in many countries. Reading it as one would delete data too early."""
    if isinstance(value, str) and re.fullmatch(r"\+?0*[1-9][0-9]{0,2}\.000", value.strip()):
        raise PydanticKnownError("int_parsing")
    return value


QueueName = Annotated[str, AfterValidator(_check_queue_name)]
Retention = Annotated[int, BeforeValidator(_refuse_thousands_point)]


class Settings(BaseSettings):
    """Every variable the programs read. Field names are the variables' names in lower case."""

    model_config = SettingsConfigDict(extra="ignore", frozen=True, hide_input_in_errors=True)

    def __init__(
        self,
        _env_file: Path | str | EllipsisType | None = ...,
        _only: Collection[str] | None = None,
        **overrides: Any,
    ) -> None:
        """Read and validate the settings.

        Args:
            _env_file: the file to read, or None for no file. The default is `settings_file()`.
            _only: ignore the invalid lines of the default file that mention none of these names.
            overrides: values that take precedence over the environment and the file.

        Raises:
            BadSettings: the message has one line for each invalid setting.
        """
        try:
            file = (
                current_file(_only)
                if _env_file is ...
                else EnvFile.read(Path(_env_file))
                if _env_file
                else None
            )
            if file:
                file.require_separate_lines(VARIABLE_NAMES)
            sources = find_sources([name for name in SETTING_NAMES if name.lower() not in overrides], file)
            proxy_variables = standard_variables(file)
        except EnvFileError as error:
            raise BadSettings(str(error)) from None
        if problems := describe_unexpanded(sources, file):
            raise BadSettings("\n".join(problems))
        values: dict[str, Any] = {
            name.lower(): source.value for name, source in sources.items() if source.value
        }
        try:
            super().__init__(**(values | overrides))
        except ValidationError as error:
            lines = {name: file.locate(name) for name, source in sources.items() if file and source.line}
            lines |= {name: str(source.secret_file) for name, source in sources.items() if source.secret_file}
            raise BadSettings(
                "\n".join(_describe_error(details, lines) for details in error.errors())
            ) from None
        self._proxy_variables = proxy_variables

    @classmethod
    def settings_customise_sources(
        cls,
        settings_cls: type[BaseSettings],
        init_settings: PydanticBaseSettingsSource,
        env_settings: PydanticBaseSettingsSource,
        dotenv_settings: PydanticBaseSettingsSource,
        file_secret_settings: PydanticBaseSettingsSource,
    ) -> tuple[PydanticBaseSettingsSource, ...]:
        """Use only the values that `__init__` collected."""
        return (init_settings,)

    _proxy_variables: dict[str, str] = PrivateAttr(default_factory=dict)
    _shared_home: Path | None = PrivateAttr(default=None)  # see `in_subfolder`

    telegram_token: Annotated[SecretStr | None, AfterValidator(_check_token)] = None
    telegram_api_url: Annotated[
        str, BeforeValidator(_strip_trailing_slash), AfterValidator(_check_http_url)
    ] = _TELEGRAM_API
    telegram_proxy: Annotated[str | None, AfterValidator(_check_proxy)] = None
    telegram_max_rate: float | None = Field(None, ge=1, le=100_000)
    database_url: Annotated[str | None, AfterValidator(_check_database_path)] = None
    redis_url: str | None = None
    codemojex_home: Annotated[Path, AfterValidator(_check_folder)] = _DEFAULT_HOME

    guess_queue: QueueName = "cm"
    notify_queue: QueueName = "cm.notify"
    guess_shards: int = Field(1, ge=1, le=64)
    worker_lease_ms: int = Field(30_000, ge=1_000, le=3_600_000)
    worker_batch: int = Field(100, ge=1, le=500)

    webhook_url: Annotated[str | None, AfterValidator(_check_webhook_url)] = None
    webhook_listen: Annotated[str, AfterValidator(_check_address)] = "127.0.0.1:8080"
    webhook_secret: Annotated[SecretStr | None, AfterValidator(_check_webhook_secret)] = None

    miniapp_url: Annotated[str | None, AfterValidator(_check_miniapp_url)] = None
    miniapp_listen: Annotated[str, AfterValidator(_check_address)] = "127.0.0.1:8090"

    daily_tz: Annotated[str, AfterValidator(_check_time_zone)] = "UTC"
    guesses_alone: int | None = Field(None, ge=1, le=1_000)
    guesses_group: int = Field(30, ge=1, le=1_000)
    guesses_per_second: float = Field(1.0, ge=0)
    guesses_burst: int = Field(3, ge=1, le=1_000)
    acts_per_second: float = Field(1.0, ge=0)
    sweep_seconds: float = Field(5.0, gt=0)
    sweep_after_seconds: float = Field(20.0, gt=0)
    notices_kept_days: Retention = Field(0, ge=0, le=36_500)
    games_kept_days: Retention = Field(0, ge=0, le=36_500)
    poison_kept_days: Retention = Field(0, ge=0, le=36_500)

    backup_dir: Annotated[Literal["off"] | Path | None, BeforeValidator(_parse_backup_dir)] = None
    backups_kept: Retention = Field(7, ge=1, le=3_650)

    operator_chat_id: Annotated[int | None, BeforeValidator(_parse_chat_id)] = None
    ops_listen: Annotated[str | None, AfterValidator(_check_optional_address)] = None
    console_token: Annotated[SecretStr | None, AfterValidator(_check_console_token)] = None
    sentry_dsn: SecretStr | None = None

    log_level: Annotated[
        Literal["DEBUG", "INFO", "WARNING", "ERROR"], BeforeValidator(_normalize_log_level)
    ] = "INFO"
    log_format: Annotated[LogFormat, BeforeValidator(_lower)] = LogFormat.TEXT

    @field_validator("*", mode="before")
    @classmethod
    def _strip_quotes(cls, value: object, info: ValidationInfo) -> object:
        """Remove the quotes and whitespace that `docker --env-file` and hosting dashboards leave around a value."""
        if not isinstance(value, str) or info.field_name in ("console_token", "codemojex_home"):
            return value  # any character is valid in these two settings
        value = re.sub(r"""^(["'])(.*)\1$""", r"\2", value.strip())
        if not value:
            raise PydanticUseDefault
        if value[0] in _QUOTES:
            raise ValueError("quotes must be straight and come in pairs")
        return value

    @model_validator(mode="after")
    def _check_distinct_queues(self) -> Settings:
        """Require distinct queue names, or each kind of worker would dead-letter the other's jobs."""
        if self.guess_queue == self.notify_queue:
            raise ValueError("GUESS_QUEUE and NOTIFY_QUEUE are the same; give each its own name")
        shard_name = re.compile(rf"{re.escape(self.guess_queue)}\.\d+")
        if self.guess_shards > 1 and shard_name.fullmatch(self.notify_queue):
            raise ValueError("NOTIFY_QUEUE clashes with the name of a guess shard; give it another name")
        return self

    @model_validator(mode="after")
    def _check_miniapp_port(self) -> Settings:
        other_addresses = {
            "WEBHOOK_LISTEN": self.webhook_address if self.webhook_url else None,
            "OPS_LISTEN": self.ops_address,
        }
        for name, other in other_addresses.items():
            if self.miniapp_address and other and _addresses_conflict(self.miniapp_address, other):
                raise ValueError(
                    f"MINIAPP_LISTEN and {name} both use port {other[1]}; give each its own port"
                )
        return self

    @property
    def uses_real_telegram(self) -> bool:
        """Whether TELEGRAM_API_URL is Telegram's own server, not a self-hosted or simulated one."""
        return self.telegram_api_url == _TELEGRAM_API

    @property
    def coach_queue(self) -> str:
        """The name of the queue for coach requests."""
        return f"{self.guess_queue}.coach"

    @property
    def bot_id(self) -> int | None:
        """The bot id with which TELEGRAM_TOKEN begins; None without a token of that form."""
        match = _BOT_ID_PATTERN.match(self.telegram_token.get_secret_value()) if self.telegram_token else None
        return int(match[1]) if match else None

    @property
    def home(self) -> Path:
        """The data folder, with `~` expanded. If CODEMOJEX_HOME is unset, XDG_DATA_HOME applies."""
        data_home = Path(os.environ.get("XDG_DATA_HOME", ""))
        if "codemojex_home" not in self.model_fields_set and data_home.is_absolute():
            return data_home / "codemojex"
        return self.codemojex_home.expanduser()

    @property
    def overlooked_home(self) -> Path | None:
        """The default data folder, if it holds the SQLite database and `home` does not; otherwise None.

        This happens if only some shells set XDG_DATA_HOME, or after an upgrade from early 0.1.0, which ignored it.
        """
        default_home = self.codemojex_home.expanduser()
        default_has_database, home_has_database = (
            os.path.exists(folder / "codemojex.sqlite3") for folder in (default_home, self.home)
        )
        return (
            default_home
            if self.database_url is None and default_has_database and not home_has_database
            else None
        )

    @property
    def backup_folder(self) -> Path | None:
        """The folder of the daily backups, as an absolute path with `~` expanded; None if BACKUP_DIR is `off`."""
        if self.backup_dir == "off":
            return None
        return (self.backup_dir or self.default_backup_folder).expanduser().absolute()

    @property
    def default_backup_folder(self) -> Path:
        """The folder of the daily backups if BACKUP_DIR is unset."""
        return (self._shared_home or self.home).absolute() / "backups"

    def in_subfolder(self, folder: Path) -> Settings:
        """Return a copy whose ``home`` is ``folder``. The database and the backups stay where they are."""
        moved = self.model_copy(update={"codemojex_home": folder, "database_url": self.store_url})
        moved._shared_home = self._shared_home or self.home
        return moved

    @property
    def webhook_address(self) -> tuple[str, int]:
        """Host and port of WEBHOOK_LISTEN."""
        return _host_and_port(self.webhook_listen)

    @property
    def miniapp_address(self) -> tuple[str, int] | None:
        """Host and port of MINIAPP_LISTEN; None if the Mini App is off."""
        return None if self.miniapp_url is None else _host_and_port(self.miniapp_listen)

    @property
    def ops_address(self) -> tuple[str, int] | None:
        """Host and port of OPS_LISTEN; None if it is unset."""
        return None if self.ops_listen is None else _host_and_port(self.ops_listen)

    @property
    def is_home_disk_missing(self) -> bool:
        """Whether CODEMOJEX_HOME is to hold the database, but lacks its parent folder, as on an unmounted disk."""
        is_chosen = self.codemojex_home.expanduser() != _DEFAULT_HOME.expanduser()
        return is_chosen and self.database_url is None and not os.path.exists(self.home.parent)

    def make_home(self, *, is_for_bot: bool = True) -> Path:
        """Create the data folder if it is missing, with access for this user only.

        Args:
            is_for_bot: if false, missing parent folders are always created, because no real game can be overlooked.

        Raises:
            BadSettings: it cannot or must not be created, or it holds the database or the queue and is not writable.
        """
        if is_for_bot and self.is_home_disk_missing:
            raise BadSettings(
                f"CODEMOJEX_HOME: the folder {self.home.parent} does not exist. Mount its disk or correct the path. "
                f"For a new game, first run `mkdir -p {shlex.quote(str(self.home.parent))}`."
            )
        try:
            self.home.mkdir(mode=0o700, parents=True, exist_ok=True)
        except OSError as error:
            raise BadSettings(
                f"CODEMOJEX_HOME: cannot create {self.home}: {error.strerror}. Choose a writable folder."
            ) from None
        if None in (self.database_url, self.redis_url) and not os.access(self.home, os.W_OK | os.X_OK):
            raise BadSettings(
                f"CODEMOJEX_HOME: user {os.geteuid()} cannot write to {self.home}. "
                "Give that user the folder or volume and its contents, or choose a writable one."
            )
        return self.home

    @property
    def store_url(self) -> str:
        """DATABASE_URL, or the SQLite file in the home folder."""
        return self.database_url or f"sqlite:///{self.home / 'codemojex.sqlite3'}"

    @property
    def proxy_urls(self) -> list[str]:
        """Every configured proxy URL, used or not. They may contain passwords."""
        standard_urls = [url for name, url in self._proxy_variables.items() if name != "NO_PROXY"]
        return [self.telegram_proxy, *standard_urls] if self.telegram_proxy else standard_urls

    def proxy(self) -> Proxy | None:
        """Return the proxy for the Bot API: TELEGRAM_PROXY, else the standard variable that applies.

        Raises:
            BadSettings: the standard proxy variable that applies is invalid.
        """
        if self.telegram_proxy is not None:
            return Proxy.parse(self.telegram_proxy)
        name = proxy_variable_for(self.telegram_api_url, self._proxy_variables)
        try:
            return None if name is None else Proxy.parse(self._proxy_variables[name])
        except ValueError as error:
            raise BadSettings(f"{name}: {error}. Correct it, or override it with TELEGRAM_PROXY.") from None

    def token(self) -> str:
        """Return the bot token.

        Raises:
            BadSettings: TELEGRAM_TOKEN is not set.
        """
        if self.telegram_token is None or not self.telegram_token.get_secret_value().strip():
            raise BadSettings(
                "TELEGRAM_TOKEN is not set. Ask @BotFather for a token and set it, "
                "or run `codemojex play` for a game without one."
            )
        return self.telegram_token.get_secret_value().strip()


SETTING_NAMES = tuple(name.upper() for name in Settings.model_fields)
VARIABLE_NAMES = (*SETTING_NAMES, *FILE_VARIABLES.values())


def read_settings(**overrides: Any) -> Settings:
    """Return the settings of this process. See `Settings` for the arguments and errors."""
    return Settings(**overrides)


def _host_and_port(address: str) -> tuple[str, int]:
    host, _, port = address.rpartition(":")
    return host.strip("[]"), int(port)


def _addresses_conflict(first: tuple[str, int], second: tuple[str, int]) -> bool:
    """Return whether two listeners would need the same port on the same interface."""
    if first[1] != second[1] or first[1] == 0:
        return False
    first_host, second_host = ("127.0.0.1" if host == "localhost" else host for host in (first[0], second[0]))
    same_family = (":" in first_host) == (":" in second_host)
    return first_host == second_host or (
        same_family and (first_host in _ALL_INTERFACES or second_host in _ALL_INTERFACES)
    )


def _describe_error(error: ErrorDetails, lines: Mapping[str, str]) -> str:
    """Describe an invalid setting without its value. ``lines`` locates the settings that came from a file."""
    message = error["msg"].removeprefix("Value error, ").replace("Input should", "must")
    if error["loc"]:
        name = str(error["loc"][0])
        if error["type"] == "float_parsing":
            message = "must be a number like 2 or 1.5, with a decimal point and without a unit or comment"
        elif error["type"] == "int_parsing":
            example = Settings.model_fields[name].default or 10
            message = f"must be a whole number like {example}, without separators, a unit or a comment"
        message = f"{name.upper()}: {message}"
    location = next((f"{lines[name]}: " for name in re.findall(r"\w+", message) if name in lines), "")
    return f"{location}{message} (see `codemojex settings`)"


_FILE_SIMILARITY = 0.75
_ENVIRONMENT_SIMILARITY = 0.85  # stricter, because the environment also has other programs' variables


@dataclass(frozen=True, slots=True)
class UnknownName:
    """An unknown setting name, and the similar known name that was probably meant, if any."""

    name: str
    suggestion: str | None


def unknown_names() -> list[UnknownName]:
    """Return the unknown names in the settings file. A name without a value is skipped: it may be a pasted secret."""
    file = current_file()
    entries = file.entries.items() if file else ()
    known_names = {*VARIABLE_NAMES, *STANDARD_PROXY_VARIABLES}
    return [
        UnknownName(entry.name, _closest_setting(name))
        for name, entry in entries
        if name not in known_names
        and entry.value
        and not name.startswith("COMPOSE_")  # Compose reads this file too
    ]


def misspelt_names(environment: Mapping[str, str] = os.environ) -> list[UnknownName]:
    """Return the environment variables that look like a misspelling of an unset setting."""
    set_names = {name.upper().removesuffix("_FILE") for name in environment if name.upper() in VARIABLE_NAMES}
    unset_names = sorted(name for name in VARIABLE_NAMES if name.removesuffix("_FILE") not in set_names)
    misspellings = []
    for name in environment:
        if name.upper() not in VARIABLE_NAMES and (
            close_matches := get_close_matches(name, unset_names, 1, _ENVIRONMENT_SIMILARITY)
        ):
            misspellings.append(UnknownName(name, close_matches[0]))
    return misspellings


def _closest_setting(name: str) -> str | None:
    """Return the setting that ``name`` resembles: TELEGRAM_TOKEN for TELEGRAM_TOKN or TOKEN, else None."""
    close_matches = get_close_matches(name, VARIABLE_NAMES, 1, _FILE_SIMILARITY)
    words = set(name.split("_"))
    superset_names = [setting_name for setting_name in SETTING_NAMES if words < set(setting_name.split("_"))]
    return next(iter([*close_matches, *superset_names]), None)
