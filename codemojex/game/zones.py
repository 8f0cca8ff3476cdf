"""Time zones: names from the tz database, such as ``Europe/Berlin``, and fixed offsets, such as ``UTC+05:30``."""

from __future__ import annotations

import re
from collections.abc import Iterable
from datetime import datetime, timedelta, timezone, tzinfo
from functools import cache, lru_cache
from zoneinfo import ZoneInfo, available_timezones

_POPULAR_CITIES_BY_REGION = {
    "Europe": "London Berlin Kyiv Moscow Istanbul Kaliningrad Samara Madrid",
    "America": "New_York Chicago Los_Angeles Denver Sao_Paulo Mexico_City Bogota Phoenix Halifax Caracas Santiago "
    "Anchorage St_Johns Havana",
    "Asia": "Kolkata Shanghai Tokyo Jakarta Dubai Tashkent Tehran Dhaka Kathmandu Kabul Yangon Jerusalem Almaty "
    "Singapore Yekaterinburg Omsk Novosibirsk Irkutsk Yakutsk Vladivostok Magadan Kamchatka",
    "Africa": "Lagos Cairo Johannesburg Nairobi Accra Casablanca",
    "Australia": "Sydney Brisbane Adelaide Darwin",
    "Pacific": "Auckland Honolulu",
}
POPULAR_ZONES = tuple(
    f"{region}/{city}" for region, cities in _POPULAR_CITIES_BY_REGION.items() for city in cities.split()
)
"""The zones offered on buttons. If several show the same local time, the first one listed is the default."""

_OFFSET_PATTERN = re.compile(
    r"(?:utc|gmt)? ?([-+\N{MINUS SIGN}]) ?([0-9]{1,2})(?:[:.]?(00|15|30|45))?", re.IGNORECASE
)
_VALID_OFFSET_MINUTES = range(-12 * 60, 14 * 60 + 1)
_MINUTE = timedelta(minutes=1)


@lru_cache(maxsize=1_024)  # ZoneInfo keeps only eight zones, and a menu of zones would reread dozens of files
def load(zone: str) -> tzinfo:
    """Return the `tzinfo` for a zone name or fixed offset."""
    minutes = read_offset(zone)
    return ZoneInfo(zone) if minutes is None else timezone(minutes * _MINUTE)


@cache
def zone_names() -> frozenset[str]:
    """Return the names in the tz database."""
    # Zone names are capitalized. Installations add other files, such as "localtime" and "build/etc/localtime".
    return frozenset(name for name in available_timezones() if name[0].isupper() and name != "Factory")


def is_valid(zone: str) -> bool:
    """Return whether `load` knows the zone."""
    return read_offset(zone) is not None or zone in zone_names()


def offset(zone: str, at: datetime) -> int:
    """Return how many minutes a zone is ahead of UTC at the given time."""
    return (at.astimezone(load(zone)).utcoffset() or timedelta()) // _MINUTE


def read_offset(text: str) -> int | None:
    """Parse an offset such as ``UTC+3``, ``GMT-5`` or ``+5:30`` into minutes. Return None for any other text."""
    match = _OFFSET_PATTERN.fullmatch(text)
    if match is None:
        return None
    minutes = (int(match[2]) * 60 + int(match[3] or 0)) * (1 if match[1] == "+" else -1)
    return minutes if minutes in _VALID_OFFSET_MINUTES else None


def fixed_offset_name(minutes: int) -> str:
    """Return the name of the zone that is always this many minutes ahead of UTC."""
    return "UTC{}{:02}:{:02}".format("-" if minutes < 0 else "+", *divmod(abs(minutes), 60))


def zone_for_clock(minute: int, now: datetime, likely_zones: Iterable[str]) -> str:
    """Return the first ``likely_zones`` zone whose clocks show this minute of the day, or else a fixed offset."""
    # Round to 15 minutes: every offset is a multiple of that, and the typed time may be slightly out of date.
    utc_offset = round((minute - now.timestamp() // 60) / 15) * 15 % (24 * 60)
    matching_zones = (zone for zone in likely_zones if offset(zone, now) % (24 * 60) == utc_offset)
    return next(
        matching_zones,
        fixed_offset_name(utc_offset if utc_offset in _VALID_OFFSET_MINUTES else utc_offset - 24 * 60),
    )
