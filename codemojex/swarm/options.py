"""What a swarm is told: how many, how fast, how long, where; and that it stays on this machine."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from sqlalchemy import make_url
from sqlalchemy.exc import ArgumentError

from codemojex.local.access import is_loopback
from codemojex.settings import BadSettings
from emq.connection.urls import Endpoint, parse_url
from emq.errors import MalformedUrl

MAX_NUMBER = 10**9
MAX_PLAYERS = 1_000_000
MAX_PROCESSES = 1_000

_ROOM = 1.5  # players for each guess of a second: a player waits for the answer before the next


@dataclass(frozen=True, slots=True)
class Shares:
    """Where guesses are sent, as weights.

    Attributes:
        private, group, daily: chats with the bot, groups, and the puzzle of the day.
    """

    private: float = 6.0
    group: float = 3.0
    daily: float = 1.0

    def __post_init__(self) -> None:
        for name, weight in (("--private", self.private), ("--groups", self.group), ("--daily", self.daily)):
            _check_range(name, weight, 0)
        if not self.private + self.group + self.daily:
            raise BadSettings("--private, --groups and --daily are weights: at least one must be above 0")


@dataclass(frozen=True, slots=True)
class SwarmOptions:
    """The command line of `codemojex swarm`.

    Attributes:
        rate: guesses a second, in all.
        seconds: how long they are sent; games are opened before, and answers awaited after.
        players: how many there are; 0 takes as many as the rate needs.
        members: of each group.
        limits: keep the limits of a deployment: each player's pace, and Telegram's budgets of messages.
        workers: scoring workers; with none the bot scores.
        notifiers: processes that send the bot's messages; with none the bot sends them.
        shards: GUESS_SHARDS.
        renew_s: every so many seconds a process is replaced by a new one; 0: none is.
        older: the python of another installation, whose processes play until they are replaced; None: of this one.
        patience_s: how long an answer may take; past it a guess counts as unanswered.
        telegram: the control address of a local Telegram that runs already, and a bot with it; None starts everything.
        database: DATABASE_URL; None: a SQLite file, gone afterwards; with ``telegram`` nothing is asked of a database.
        redis: REDIS_URL; None: an embedded server.
        seed: of what players do.
    """

    rate: float = 50.0
    seconds: float = 30.0
    players: int = 0
    members: int = 20
    shares: Shares = field(default_factory=Shares)
    limits: bool = False
    workers: int = 1
    notifiers: int = 0
    shards: int = 1
    renew_s: float = 0.0
    older: str | None = None
    patience_s: float = 30.0
    telegram: str | None = None
    database: str | None = None
    redis: str | None = None
    seed: int = 1

    def __post_init__(self) -> None:
        for name, value in (
            ("--rate", self.rate),
            ("--seconds", self.seconds),
            ("--patience", self.patience_s),
        ):
            if value <= 0:
                raise BadSettings(f"{name} must be above 0, got {value}")
            _check_range(name, value, 0)
        _check_range(
            "--players" if self.players else "the number of players for --rate", self.count, 0, MAX_PLAYERS
        )
        _check_range("--members", self.members, 2)
        _check_range("--workers", self.workers, 0, MAX_PROCESSES)
        _check_range("--notifiers", self.notifiers, 0, MAX_PROCESSES)
        _check_range("--renew", self.renew_s, 0)
        if self.renew_s and self.telegram is not None:
            raise BadSettings("--renew cannot be used with --telegram")
        if self.older is not None and not self.renew_s:
            raise BadSettings("--from needs --renew: how many seconds lie between one process and the next")
        for name, url in (
            ("--telegram", self.telegram),
            ("--database", self.database),
        ):
            if url is not None:
                check_loopback(name, url)
        if self.redis is not None:
            _check_hosts("--redis", [host for host, _ in _queue_server(self.redis).hosts])

    @property
    def count(self) -> int:
        """How many players there are."""
        return self.players or max(30, round(_ROOM * self.rate))


def _check_range(name: str, value: float, lowest: int, highest: int = MAX_NUMBER) -> None:
    if not lowest <= value <= highest:  # also true of NaN
        raise BadSettings(f"{name} must be between {lowest} and {highest:,}, got {value}")


def check_loopback(name: str, url: str) -> None:
    """Refuse an address that is not on this machine: simulated players belong into nobody's game.

    Raises:
        BadSettings: it is elsewhere, or no address.
    """
    try:
        parsed = make_url(url)
    except (ArgumentError, ValueError):
        raise BadSettings(f"{name} must be a URL, like scheme://127.0.0.1:8081") from None
    _check_hosts(name, [parsed.host or "", *_several(parsed.query.get("host", ()))])


def _queue_server(url: str) -> Endpoint:
    """What REDIS_URL names: a server, or several of a cluster or of its sentinels."""
    try:
        return parse_url(url)
    except MalformedUrl as error:
        raise BadSettings(f"--redis: {error}") from None


def _check_hosts(name: str, hosts: Sequence[str]) -> None:
    if not all(_is_here(host) for host in hosts):
        raise BadSettings(
            f"{name}: the swarm plays on this machine alone. Give an address on 127.0.0.1 or localhost."
        )


def _several(found: str | tuple[str, ...]) -> tuple[str, ...]:
    """PostgreSQL may be given its hosts as an option."""
    return tuple(found.split(",")) if isinstance(found, str) else found


def _is_here(host: str) -> bool:
    return (
        not host or host.startswith("/") or is_loopback(host)
    )  # a file, a socket in the file system, a port
