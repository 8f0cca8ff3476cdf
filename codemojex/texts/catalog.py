"""One language's Fluent messages (https://projectfluent.org), formatted by `fluent.runtime` and cached."""

from __future__ import annotations

import re
from collections.abc import Mapping
from datetime import date
from functools import lru_cache
from typing import Any

import babel
from fluent.runtime import FluentBundle
from fluent.runtime.types import fluent_number
from fluent.syntax import FluentParser, ast

from codemojex.texts.markup import Html, as_html

_TEMPLATE_CACHE_SIZE = 8_192
# A placeholder is a variable's name between two private-use characters.
_PLACEHOLDER_START, _PLACEHOLDER_END = "\ue000", "\ue001"
_PLACEHOLDER = re.compile(f"{_PLACEHOLDER_START}(.+?){_PLACEHOLDER_END}")
# Finds the keys of Fluent variants. It also matches bracketed words in ordinary text, but such a false match only costs
# a few extra cache entries.
_VARIANT_KEY = re.compile(r"\[\s*([a-zA-Z][\w-]*)\s*\]")

_Argument = str | float | date | None
"""A value for Fluent's resolver; None stands for a placeholder."""


class CatalogError(ValueError):
    """A Fluent file is invalid, or one of its messages cannot be formatted."""


class Catalog:
    """The messages and terms of one language.

    Resolving a message is slow, so the result is cached as a template. Numbers, dates and variant keys can change
    the wording, so they are part of the cache key. All other text is escaped and inserted afterwards, which also
    exempts it from the resolver's limit of 2,500 characters per value.

    Attributes:
        entries: the syntax tree of each message and term by id; a term's id starts with a hyphen.
    """

    def __init__(self, code: str, sources: Mapping[str, str], fallback: Catalog | None = None) -> None:
        """Parse ``sources``, which maps file names to their text.

        Args:
            fallback: supplies the messages and terms that this catalog lacks.

        Raises:
            CatalogError: a file has a syntax error, or an id is defined twice.
        """
        self.entries: dict[str, ast.Message | ast.Term] = {}
        self._locations: dict[str, str] = {}
        self._fallback = fallback
        for file, source in sources.items():
            self._parse(file, source)
        self._variant_keys: set[str] = {
            key for text in sources.values() for key in _VARIANT_KEY.findall(text)
        }
        functions: dict[str, Any] = {"NUMBER": _number, "ORDINAL": babel.Locale.parse(code).ordinal_form}
        self._bundle = FluentBundle([code], functions=functions, use_isolating=False)
        self._bundle.add_resource(ast.Resource(list(self.entries.values())))
        if fallback is not None:
            # Add the fallback's entries so that a translation can refer to an untranslated message or term. The bundle
            # keeps the first definition of each id, so translations are not overridden.
            self._bundle.add_resource(ast.Resource(list(fallback.entries.values())))
            self._variant_keys |= fallback._variant_keys
        self._template = lru_cache(maxsize=_TEMPLATE_CACHE_SIZE)(self._resolve)

    def __contains__(self, key: str) -> bool:
        """Whether ``key`` can be formatted, here or by the fallback."""
        return self._pattern(key) is not None or (self._fallback is not None and key in self._fallback)

    def format(self, key: str, values: Mapping[str, object]) -> Html:
        """Format the message ``key``, or ``message.attribute``. Text values are escaped unless they are `Html`.

        A selector sees a boolean as ``true`` or ``false``.

        Raises:
            KeyError: there is no such message.
            CatalogError: the message uses a variable that was not given, or refers to something undefined.
        """
        arguments: list[tuple[str, _Argument]] = []
        texts: dict[str, str] = {}
        for name, value in values.items():
            if isinstance(value, bool):
                arguments.append((name, "true" if value else "false"))
            elif isinstance(value, (int, float, date)):
                arguments.append((name, value))
            else:
                texts[name] = text = as_html(value)
                arguments.append((name, text if text in self._variant_keys else None))
        return Html(self._template(key, *arguments).format_map(texts))

    def _parse(self, file: str, source: str) -> None:
        source = source.removeprefix("\N{BYTE ORDER MARK}")

        def location(node: ast.SyntaxNode) -> str:
            line = source.count("\n", 0, node.span.start if node.span else 0) + 1
            return f"{file}:{line}"

        for entry in FluentParser().parse(source).body:
            if isinstance(entry, ast.Junk):
                error = entry.annotations[0]
                raise CatalogError(f"{location(entry)}: invalid Fluent syntax: {error.message}")
            if isinstance(entry, (ast.Message, ast.Term)):
                key = f"-{entry.id.name}" if isinstance(entry, ast.Term) else entry.id.name
                if key in self.entries:
                    raise CatalogError(
                        f"{location(entry.id)}: {key} is already defined at {self._locations[key]}"
                    )
                self.entries[key], self._locations[key] = entry, location(entry.id)

    def _pattern(self, key: str) -> Any:
        """Return this catalog's own compiled pattern for ``key``, or None."""
        name, _, attribute = key.partition(".")
        if not isinstance(self.entries.get(name), ast.Message):
            return None
        message = self._bundle.get_message(name)
        return message.attributes.get(attribute) if attribute else message.value

    def _resolve(self, key: str, *arguments: tuple[str, _Argument]) -> str:
        """Return the message as a template for `str.format_map`."""
        pattern = self._pattern(key)
        if pattern is None:
            if self._fallback is None:
                raise KeyError(key)
            # Use the fallback's own bundle, so that its messages get the plural rules of their own language.
            return self._fallback._resolve(key, *arguments)
        text, errors = self._bundle.format_pattern(
            pattern, {name: _to_fluent_value(name, value) for name, value in arguments}
        )
        if errors:
            raise CatalogError(f"{self._locations[key.partition('.')[0]]}: cannot format {key}: {errors[0]}")
        return _PLACEHOLDER.sub(r"{\1}", str(text).replace("{", "{{").replace("}", "}}"))


def _to_fluent_value(name: str, argument: _Argument) -> object:
    if argument is None:
        return f"{_PLACEHOLDER_START}{name}{_PLACEHOLDER_END}"
    if isinstance(argument, (int, float)):
        return fluent_number(
            argument, useGrouping=False
        )  # ratings and minutes read better as 1500 than 1,500
    return argument


def _number(value: Any, **options: Any) -> object:
    """Fluent's ``NUMBER``, which groups digits unless ``useGrouping`` is ``"false"`` or 0."""
    options["useGrouping"] = options.get("useGrouping") not in ("false", 0)
    return fluent_number(value, **options)
