"""Any valid Fluent works, values stay text, and a new folder is a new language."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from datetime import date
from pathlib import Path

import pytest

import codemojex
from codemojex.texts.catalog import Catalog, CatalogError
from codemojex.texts.markup import Html

ENGLISH = """
-brand = { $case ->
        [genitive] Codemojex's
       *[nominative] Codemojex
    }
    .gender = neuter
hello = Hello, { $userName }!
    .short = Hi, { $userName }
Welcome_2 = { hello } This is { -brand(case: "genitive") } bot.
attribute = { hello.short }.
gender = { -brand.gender ->
        [neuter] it
       *[other] they
    }
nested = { $mode ->
        [blind] { $guessCount ->
                [0] no blind guess
                [one] one blind guess
               *[other] { $guessCount } blind guesses
            }
       *[other] { $mode }
    }
flag = { $won ->
        [true] won
       *[false] lost
    }
numbers = { $x } { NUMBER($x) } { NUMBER($x, useGrouping: "false", minimumFractionDigits: 1) }
rank = { ORDINAL($place) ->
        [two] { $place }nd
       *[other] { $place }th
    }
day = { DATETIME($when, dateStyle: "long") }
braces = { "{" }{ $user-name }{ "}" }
"""
CATALOG = Catalog("en", {"main.ftl": ENGLISH})


@pytest.mark.parametrize(
    ("key", "values", "text"),
    [
        ("hello", {"userName": "Ada"}, "Hello, Ada!"),
        ("hello.short", {"userName": "Ada"}, "Hi, Ada"),
        ("Welcome_2", {"userName": "Ada"}, "Hello, Ada! This is Codemojex's bot."),
        ("attribute", {"userName": "Ada"}, "Hi, Ada."),
        ("gender", {}, "it"),
        ("nested", {"mode": "blind", "guessCount": 0}, "no blind guess"),
        ("nested", {"mode": "blind", "guessCount": 1}, "one blind guess"),
        ("nested", {"mode": "blind", "guessCount": 2}, "2 blind guesses"),
        ("nested", {"mode": "points", "guessCount": 2}, "points"),
        ("flag", {"won": True}, "won"),
        ("flag", {"won": False}, "lost"),
        ("numbers", {"x": 1440}, "1440 1,440 1440.0"),
        ("rank", {"place": 22}, "22nd"),
        ("day", {"when": date(2026, 11, 29)}, "November 29, 2026"),
        ("braces", {"user-name": "Ada"}, "{Ada}"),
    ],
)
def test_format_supports_terms_attributes_selectors_and_functions(
    key: str, values: dict[str, object], text: str
) -> None:
    assert CATALOG.format(key, values) == text


@pytest.mark.parametrize(
    ("value", "text"),
    [
        ("<b>&", "&lt;b&gt;&amp;"),
        (Html("<b>Ada</b>"), "<b>Ada</b>"),
        ("{ -brand } {userName} \ue000userName\ue001", "{ -brand } {userName} \ue000userName\ue001"),
        ("x" * 4_000, "x" * 4_000),
    ],
    ids=["text", "markup", "syntax", "long"],
)
def test_value_is_still_escaped_inside_a_referenced_message(value: str, text: str) -> None:
    assert CATALOG.format("attribute", {"userName": value}) == f"Hi, {text}."


def test_missing_messages_fall_back_to_english_with_english_plurals() -> None:
    russian = Catalog("ru", {"main.ftl": "hello = Привет от { -brand }!"}, CATALOG)
    assert russian.format("hello", {}) == "Привет от Codemojex!"
    assert russian.format("hello.short", {"userName": "Ada"}) == "Hi, Ada"
    assert russian.format("nested", {"mode": "blind", "guessCount": 21}) == "21 blind guesses"
    assert "nested" in russian
    assert "-brand" not in russian
    with pytest.raises(KeyError, match="riddle"):
        russian.format("riddle", {})


@pytest.mark.parametrize(
    ("source", "error"),
    [
        ("b = 1\n\nkey value\n", r"^b\.ftl:3: invalid Fluent syntax"),
        ("b = 1\nkey = { $n ->\n  [one] x\n}\n", r"^b\.ftl:2: invalid Fluent syntax: .*default"),
        ("# A comment\na = 2\n", r"^b\.ftl:2: a is already defined at a\.ftl:1"),
        ("\nkey = { nothing }\n", r"^b\.ftl:2: cannot format key: .*nothing"),
        ("key = { $name }\n", r"^b\.ftl:1: cannot format key: .*name"),
    ],
)
def test_an_error_names_the_file_and_line(source: str, error: str) -> None:
    with pytest.raises(CatalogError, match=error):
        Catalog("en", {"a.ftl": "a = 1", "b.ftl": source}).format("key", {})


def test_only_a_message_and_its_references_are_parsed_when_it_is_used() -> None:
    source = "a = { b }\nbroken = {\n# A comment\nb = { -c }\n-c = text\n"
    catalog = Catalog("en", {"a.ftl": source})

    assert catalog.format("a", {}) == "text"
    with pytest.raises(CatalogError, match=r"^a\.ftl:2: invalid Fluent syntax"):
        dict(catalog.entries)


def test_a_byte_order_mark_and_windows_line_endings_are_accepted() -> None:
    assert Catalog("en", {"a.ftl": "\ufeffa =\r\n    x\r\n    y\r\n"}).format("a", {}) == "x\ny"


_USE_GERMAN = """
from codemojex.play.people.preferences import PERSONAL_SETTINGS, GROUP_CHAT_SETTINGS
from codemojex.texts import texts_in
from codemojex.texts.symbols import vocabulary

texts = texts_in("de-AT")
print(texts.say("menu-back"), texts.say("symbol-banana"), vocabulary().names["apfel"])
offered = ["de" in settings["language"].words for settings in (PERSONAL_SETTINGS, GROUP_CHAT_SETTINGS)]
print(texts.setting_word("language", "de"), *offered)
"""


@pytest.mark.slow
def test_adding_a_folder_adds_a_language(tmp_path: Path) -> None:
    package = shutil.copytree(Path(codemojex.__file__).parent, tmp_path / "codemojex")
    (package / "texts/locales/de").mkdir()
    (package / "texts/locales/de/all.ftl").write_text("menu-back = Zurück\nsymbol-apple = Apfel\n", "utf-8")

    run = subprocess.run(
        [sys.executable, "-c", _USE_GERMAN],
        cwd=tmp_path,
        env=os.environ | {"PYTHONUTF8": "1"},
        capture_output=True,
        encoding="utf-8",
        check=False,
    )

    assert run.stdout.splitlines() == ["Zurück banana 🍎", "Deutsch True True"], run.stderr
