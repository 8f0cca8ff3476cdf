"""The Mini App's messages, exported from the Fluent catalogs for the page to format.

The page has no Fluent runtime. It gets each ``app-*`` message as a template with ``{name}`` placeholders, and
picks plural variants with ``Intl.PluralRules``. These messages are plain text, not Telegram HTML.
"""

from __future__ import annotations

from typing import TypedDict

from fluent.syntax import ast

from codemojex.config.locales import DEFAULT
from codemojex.game.keyboards import THEMES, Level
from codemojex.game.modes import Mode
from codemojex.texts import options, symbols
from codemojex.texts.catalog import CatalogError
from codemojex.texts.language import language as load_language
from codemojex.texts.markup import to_plain_text

APP_KEY_PREFIX = "app-"

Message = str | dict[str, str]
"""A template, or one template for each exact value and plural category of ``n``, always including ``other``."""


class Strings(TypedDict):
    """The body of ``texts/{language}.json``."""

    language: str
    messages: dict[str, Message]
    symbols: dict[str, str]
    levels: dict[str, str]
    modes: dict[str, str]
    themes: dict[str, str]
    mode_descriptions: dict[str, Message]


def export_strings(language: str) -> Strings:
    """Return everything the page displays in a language. Untranslated messages are in English.

    Raises:
        CatalogError: an ``app-*`` message uses Fluent syntax that the page cannot format.
    """
    lang = load_language(language)
    entries = load_language(DEFAULT).catalog.entries | lang.catalog.entries
    messages = {
        key.removeprefix(APP_KEY_PREFIX): export(entries[key])
        for key in entries
        if key.startswith(APP_KEY_PREFIX)
    }
    return {
        "language": language,
        "messages": messages,
        "symbols": {char: to_plain_text(symbols.name(lang, char)) for char in symbols.NAME_KEYS_BY_SYMBOL},
        "levels": {level.value: options.name(lang, level).capitalize() for level in Level},
        "modes": {mode.value: options.name(lang, mode).capitalize() for mode in Mode},
        "themes": {theme: options.name(lang, theme).capitalize() for theme in THEMES},
        "mode_descriptions": {mode.value: messages[f"mode-{mode}"] for mode in Mode},
    }


def export(message: ast.Message | ast.Term) -> Message:
    """Convert a Fluent message to the page's format.

    Raises:
        CatalogError: it contains anything but text and variables, optionally inside one selector on ``$n``.
    """
    match message.value:
        case ast.Pattern(elements=[ast.Placeable(expression=ast.SelectExpression() as select)]):
            if isinstance(select.selector, ast.VariableReference) and select.selector.id.name == "n":
                return {
                    _variant_name(variant): _template(message, variant.value) for variant in select.variants
                }
    return _template(message, message.value)


def _variant_name(variant: ast.Variant) -> str:
    if variant.default:
        return "other"
    return variant.key.name if isinstance(variant.key, ast.Identifier) else variant.key.value


def _template(message: ast.Message | ast.Term, pattern: ast.Pattern | None) -> str:
    parts = []
    for element in pattern.elements if pattern else [None]:
        match element:
            case ast.TextElement(value=text):
                parts.append(text)
            case ast.Placeable(expression=ast.VariableReference(id=variable)):
                parts.append(f"{{{variable.name}}}")
            case _:
                raise CatalogError(
                    f"{message.id.name} must contain only text and variables, optionally inside one selector on $n"
                )
    return "".join(parts)
