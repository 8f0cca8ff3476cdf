"""The ways in which players write times of day and name time zones."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from codemojex.game import zones as rules
from codemojex.game.calendar import format_clock
from codemojex.texts import times, zones
from codemojex.texts.language import language, languages
from codemojex.texts.markup import to_plain_text

WINTER, SUMMER = datetime(2026, 1, 15, 12, tzinfo=UTC), datetime(2026, 7, 15, 12, tzinfo=UTC)


@pytest.mark.parametrize(
    ("expected", "typed"),
    [
        (
            "20:00",
            "20|8pm|8 PM|8 p.m.|at 8pm|me every day at 8 o'clock in the evening|20h|в 8 вечера|20 часов",
        ),
        ("20:30", "20:30|20.30|20-30|20 30|2030|20h30|8:30pm|8.30 p. m.|830pm|20:30:00|20:30 pm|8:30 вечера"),
        ("00:00", "0|12am|midnight|12 at night|12 ночи"),
        ("12:00", "12|12pm|noon|12 noon|12 дня"),
        ("01:00", "1am|1 in the morning|1 ночи"),
        ("11:00", "11|11 утра|11 дня"),
        ("19:00", "in the evening|вечером"),
    ],
)
def test_read_time_accepts_common_formats_in_each_language(expected, typed):
    for each in typed.split("|"):
        minute, rest = times.read_time(times.translate_keywords(each.split()))
        assert (format_clock(minute), rest) == (expected, []), each


@pytest.mark.parametrize("typed", ["25", "20:60", "13am", "8:3", "-8", "tomorrow", "pm", "８"])
def test_read_time_rejects_text_that_is_not_a_time(typed):
    assert times.read_time([typed]) is None


@pytest.mark.parametrize(
    ("expected", "typed"),
    [
        ("Europe/Berlin", "Europe/Berlin|europe/berlin|BERLIN|Берлин|Germany|CET"),
        ("America/New_York", "new york|New_York|EST|Нью-Йорк"),
        ("America/Sao_Paulo", "São Paulo|sao paulo"),
        ("Asia/Kolkata", "India|Calcutta|Mumbai|Индия"),
        ("UTC+05:30", "+5:30|utc+0530|GMT +5:30"),
        ("UTC-03:00", "UTC-3|GMT-3|−3"),
        ("UTC", "utc"),
        (None, "|Atlantis|UTC+15|Europe|localtime"),
    ],
)
def test_zones_are_found_by_name_city_country_or_offset(expected, typed):
    assert {zones.find(each) for each in typed.split("|")} == {expected}


@pytest.mark.parametrize("code", languages())
def test_every_offered_zone_exists_and_is_found_by_its_label(code):
    lang = language(code)
    listed = [line.partition(":")[0] for line in to_plain_text(lang.say("zone-places")).splitlines()]
    assert {*listed, *rules.POPULAR_ZONES} <= rules.zone_names()
    assert [zones.find(zones.name(lang, zone)) for zone in rules.POPULAR_ZONES] == list(rules.POPULAR_ZONES)


@pytest.mark.parametrize(
    ("code", "now", "shows", "expected"),
    [
        ("en", WINTER, 13 * 60 + 4, "Europe/Berlin"),
        ("en", SUMMER, 13 * 60, "Europe/London"),
        ("en", SUMMER, 5 * 60, "America/Los_Angeles"),
        ("ru", SUMMER, 15 * 60, "Europe/Moscow"),
        ("en", WINTER, 60, "Pacific/Auckland"),
        ("en", WINTER, 11 * 60, "UTC-01:00"),
    ],
)
def test_local_time_implies_the_most_likely_time_zone(code, now, shows, expected):
    assert rules.zone_for_clock(shows, now, zones.likely_zones(language(code))) == expected
