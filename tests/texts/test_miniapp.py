"""The Mini App's messages: their export, and their use by the page."""

from __future__ import annotations

import re

import pytest

from codemojex.config.locales import LANGUAGES
from codemojex.game.keyboards import THEMES, Level
from codemojex.game.modes import Mode
from codemojex.miniapp.site import STATIC_DIR
from codemojex.texts.catalog import Catalog, CatalogError
from codemojex.texts.language import language
from codemojex.texts.miniapp import APP_KEY_PREFIX, Message, export, export_strings

MODULES = {
    path.relative_to(STATIC_DIR).as_posix(): path.read_text("utf-8") for path in STATIC_DIR.rglob("*.js")
}
SOURCE = "\n".join(MODULES.values())


def exported(source: str) -> Message:
    return export(Catalog("ru", {"test.ftl": f"app-test = {source}"}).entries["app-test"])


def test_page_uses_every_defined_message_and_no_undefined_ones() -> None:
    used = set(re.findall(r'\bt\(\s*"([^"]+)"', SOURCE))
    assert used == export_strings("en")["messages"].keys() - {f"mode-{mode}" for mode in Mode}


@pytest.mark.parametrize("mode", Mode)
def test_the_page_does_not_hard_code_a_mode(mode: Mode) -> None:
    assert re.findall(rf'"{mode}"|\b{mode}:|\.{mode}\b', SOURCE) == []


def test_page_uses_only_literal_message_keys() -> None:
    assert re.findall(r'(?<!function )\bt\(\s*[^"\s].*', SOURCE) == []


@pytest.mark.slow
@pytest.mark.parametrize("code", LANGUAGES)
def test_exported_messages_match_what_fluent_formats(code: str) -> None:
    for key, message in export_strings(code)["messages"].items():
        template = message if isinstance(message, str) else message["other"]
        values = dict.fromkeys(re.findall(r"\{(\w+)\}", template), "X") | {"n": 25}
        assert template.format_map(values) == language(code).catalog.format(APP_KEY_PREFIX + key, values)


@pytest.mark.parametrize("code", LANGUAGES)
def test_every_emoji_level_and_mode_has_a_name(code: str) -> None:
    found = export_strings(code)
    assert found["symbols"].keys() == {symbol.char for theme in THEMES.values() for symbol in theme.symbols}
    assert (list(found["levels"]), list(found["modes"])) == (list(Level), list(Mode))
    assert list(found["mode_descriptions"]) == list(Mode)
    assert all(isinstance(text, str) for text in found["mode_descriptions"].values())


def test_the_default_variant_is_exported_as_other() -> None:
    source = "{ $n ->\n [0] нет\n [one] { $n } игра\n *[many] { $n } игр\n }"
    assert exported(source) == {"0": "нет", "one": "{n} игра", "other": "{n} игр"}


@pytest.mark.parametrize(
    "source",
    ["{ NUMBER($n) }", "{ -term }", "{ $kind ->\n *[a] A\n }", "A { $n ->\n *[other] B\n }", "\n .title = A"],
)
def test_syntax_that_the_page_cannot_format_is_rejected(source: str) -> None:
    with pytest.raises(CatalogError, match="app-test must contain only text and variables"):
        exported(source)
