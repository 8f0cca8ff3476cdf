"""The load test's options and their validation. All servers must be on this machine."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from sqlalchemy import make_url
from sqlalchemy.exc import ArgumentError

from codemojex.config.settings import BadSettings
from codemojex.local.access import is_loopback
from emq import MalformedUrl
from emq.connection.urls import Endpoint, parse_url

MAX_NUMBER = 10**9
MAX_PLAYERS = 1_000_000
MAX_PROCESSES = 1_000

# The players needed for each guess per second, given that a player waits for a reply before guessing again.
_PLAYERS_PER_RATE = 1.5
_APP_PLAYERS_PER_RATE = 6.0  # the same ratio for the Mini App, where a player guesses about every six seconds
_OWN_SYSTEM_OPTIONS = {
    "renew_s": "--renew",
    "latency_ms": "--latency-ms",
    "global_limit": "--global-limit",
    "hold_floods": "--hold-floods",
    "taps": "--taps",
    "broadcast": "--broadcast",
    "chatter": "--chatter",
    "privacy": "--privacy",
    "admin": "--admin",
    "supergroups": "--supergroups",
    "python": "--python",
    "miniapp": "--miniapp",
}
_CHAT_ONLY_OPTIONS = {
    "taps": "--taps",
    "chatter": "--chatter",
    "privacy": "--privacy",
    "admin": "--admin",
    "supergroups": "--supergroups",
}


@dataclass(frozen=True, slots=True)
class Shares:
    """The relative weights of the kinds of games.

    Attributes:
        private, group, daily: guesses in private chats, in groups and in the daily puzzle.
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
    """The options of `codemojex swarm`.

    Attributes:
        rate: total guesses per second.
        seconds: how long guesses are sent, excluding setup and the wait for the last replies.
        players: the number of players; 0 derives it from the rate.
        members: players per group.
        limits: enforce the players' and Telegram's rate limits.
        workers: scoring workers; with 0, the bot process scores the guesses itself.
        notifiers: notifier processes; with 0, the bot process sends the messages itself.
        shards: the number of guess queues (GUESS_SHARDS).
        renew_s: the interval at which a process is replaced; 0 means never.
        older: the interpreter of an older installation, whose processes run until they are replaced.
        patience_s: how long to wait for a reply before a guess counts as unanswered.
        telegram: the control URL of a running local Telegram that has a bot. If None, the test starts its own system.
        database: DATABASE_URL. None means a temporary SQLite file or, with ``telegram``, no database checks.
        redis: REDIS_URL. None means an embedded server.
        seed: the players' random seed.
        latency_ms: the round-trip time of each Bot API request.
        global_limit: the messages per second that Telegram accepts across all chats; 0 means no limit.
        hold_floods: Telegram holds a rate-limited request for up to 8 s instead of returning 429.
        settle_s: the warm-up period, which is excluded from the "settled" request counts.
        taps: players compose guesses with buttons, one tap a second each; ``rate`` is ignored.
        broadcast: run a broadcast to the players and this many idle people; 0 means none.
        chatter: unrelated messages per second in each group.
        privacy: turn on privacy mode. Group members then use /guess or reply to the board.
        admin: make the bot an admin of each group, so that it can pin and sees every message.
        supergroups: use supergroups instead of basic groups.
        python: the interpreter of another installation, whose processes run for the whole test.
        miniapp: players use the Mini App's API instead of chats. Rate limits are then always on.
        reviews: the fraction of finished Mini App games for which the player requests the coach's review.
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
    latency_ms: float = 0.0
    global_limit: int = 0
    hold_floods: bool = False
    settle_s: float = 10.0
    taps: bool = False
    broadcast: int = 0
    chatter: float = 0.0
    privacy: bool = False
    admin: bool = False
    supergroups: bool = False
    python: str | None = None
    miniapp: bool = False
    reviews: float = 0.0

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
        _check_range("--latency-ms", self.latency_ms, 0)
        _check_range("--global-limit", self.global_limit, 0)
        _check_range("--settle", self.settle_s, 0)
        _check_range("--broadcast", self.broadcast, 0, MAX_PLAYERS)
        _check_range("--reviews", self.reviews, 0, 1)
        _check_range("--chatter", self.chatter, 0)
        if self.miniapp:
            self._check_miniapp()
        elif self.reviews:
            raise BadSettings("--reviews requires --miniapp")
        if self.chatter and not self.shares.group:
            raise BadSettings("--chatter requires --groups above 0")
        if self.python is not None and self.renew_s:
            raise BadSettings("--python cannot be used with --renew; use --from to test an upgrade")
        if self.telegram is not None:
            for field_name, name in _OWN_SYSTEM_OPTIONS.items():
                if getattr(self, field_name):
                    raise BadSettings(f"{name} cannot be used with --telegram")
        if self.older is not None and not self.renew_s:
            raise BadSettings("--from requires --renew, the seconds between process replacements")
        for name, url in (
            ("--telegram", self.telegram),
            ("--database", self.database),
        ):
            if url is not None:
                check_loopback(name, url)
        if self.redis is not None:
            _check_hosts("--redis", [host for host, _ in _parse_redis_url(self.redis).hosts])

    def _check_miniapp(self) -> None:
        for field_name, name in _CHAT_ONLY_OPTIONS.items():
            if getattr(self, field_name):
                raise BadSettings(f"{name} cannot be used with --miniapp, whose players use no chat")
        if self.shares.group:
            raise BadSettings(
                "--groups must be 0 with --miniapp, which plays solo games and the daily puzzle"
            )
        if self.renew_s:
            raise BadSettings("--renew cannot be used with --miniapp, which runs without a load balancer")
        if self.count < 2 * self.rate:
            raise BadSettings(
                f"--players must be at least twice --rate with --miniapp, got {self.count} for {self.rate:g}. "
                "A player may guess only once a second, and pauses between games."
            )

    @property
    def limited(self) -> bool:
        """Whether the rate limits are on."""
        return self.limits or self.miniapp

    @property
    def count(self) -> int:
        """The number of players."""
        return self.players or max(
            30, round((_APP_PLAYERS_PER_RATE if self.miniapp else _PLAYERS_PER_RATE) * self.rate)
        )


def _check_range(name: str, value: float, lowest: int, highest: int = MAX_NUMBER) -> None:
    if not lowest <= value <= highest:  # also rejects NaN
        raise BadSettings(f"{name} must be between {lowest} and {highest:,}, got {value}")


def check_loopback(name: str, url: str) -> None:
    """Check that a URL points to this machine, so that simulated players cannot reach a real deployment.

    Raises:
        BadSettings: the URL is remote or invalid.
    """
    try:
        parsed_url = make_url(url)
    except (ArgumentError, ValueError):
        raise BadSettings(f"{name} must be a URL, like scheme://127.0.0.1:8081") from None
    _check_hosts(name, [parsed_url.host or "", *_split_hosts(parsed_url.query.get("host", ()))])


def _parse_redis_url(url: str) -> Endpoint:
    """Parse REDIS_URL, which may list several cluster nodes or sentinels."""
    try:
        return parse_url(url)
    except MalformedUrl as error:
        raise BadSettings(f"--redis: {error}") from None


def _check_hosts(name: str, hosts: Sequence[str]) -> None:
    if not all(_is_local(host) for host in hosts):
        raise BadSettings(f"{name} must be on this machine. Use an address on 127.0.0.1 or localhost.")


def _split_hosts(host_option: str | tuple[str, ...]) -> tuple[str, ...]:
    """Split the ``host`` option of a PostgreSQL URL."""
    return tuple(host_option.split(",")) if isinstance(host_option, str) else host_option


def _is_local(host: str) -> bool:
    # A SQLite file has no host, and the host of a Unix socket is a path. Both are local, like a loopback address.
    return not host or host.startswith("/") or is_loopback(host)
