"""The names of time zones in each language, and the lookup of a time zone by place name."""

from __future__ import annotations

import unicodedata
from collections.abc import Iterator, Mapping
from functools import cache

import babel
from babel.core import get_global

from codemojex.game import zones
from codemojex.texts.language import Language, language, languages
from codemojex.texts.markup import to_plain_text

_MAX_PLACE_LENGTH = 100


def name(lang: Language, zone: str) -> str:
    """Return the city that a zone is named after, or its offset."""
    return _city(babel.Locale.parse(lang.code), zone)


@cache
def likely_zones(lang: Language) -> tuple[str, ...]:
    """Return the popular zones, starting with those of the country where the language is most used."""
    main_country = babel.Locale.parse(get_global("likely_subtags").get(lang.code, lang.code)).territory
    countries = get_global("zone_territories")
    return tuple(sorted(zones.POPULAR_ZONES, key=lambda zone: countries.get(zone) != main_country))


def find(text: str) -> str | None:
    """Return the zone for a tz name, city, country, abbreviation or offset in any language; None if unknown."""
    if len(text) > _MAX_PLACE_LENGTH:  # normalizing a run of combining marks takes quadratic time
        return None
    minutes = zones.read_offset(text)
    return _zones_by_place().get(_normalize(text)) if minutes is None else zones.fixed_offset_name(minutes)


@cache
def _zones_by_place() -> Mapping[str, str]:
    return {_normalize(place): zone for place, zone in _places() if zone in zones.zone_names()}


def _places() -> Iterator[tuple[str, str]]:
    """Yield (place name, time zone) pairs. If a name occurs twice, the caller keeps the later pair."""
    canonical_names = get_global("zone_aliases")
    for zone in sorted(zones.zone_names()):
        yield zone, zone
        if "/" in zone and not zone.startswith("Etc/"):  # skip Etc/ names, whose sign is inverted
            yield zone.rpartition("/")[2], canonical_names.get(zone, zone)
    for code in reversed(languages()):  # English takes precedence
        locale = babel.Locale.parse(code)
        for country, country_zones in get_global("territory_zones").items():
            if len(country_zones) == 1 and country in locale.territories:
                yield locale.territories[country], country_zones[0]
        for zone in get_global("zone_territories"):
            if not zone.startswith("Etc/"):
                yield _city(locale, zone), zone
        for line in to_plain_text(language(code).say("zone-places")).splitlines():
            zone, _, places = line.partition(": ")
            yield from ((place, zone) for place in places.split(", "))


def _city(locale: babel.Locale, zone: str) -> str:
    return str(locale.time_zones.get(zone, {}).get("city", zone.rpartition("/")[2].replace("_", " ")))


def _normalize(text: str) -> str:
    """Drop case, accents, spaces and punctuation, but keep the sign of a name like ``Etc/GMT+3``."""
    return "".join(
        char for char in unicodedata.normalize("NFKD", text.casefold()) if char.isalnum() or char == "+"
    )
