"""Refer to player-facing text by its Fluent key, so that a test survives a change of wording.

    await ada.presses(message_text("step-again"))
    assert has_message(ada.last, "refused-not-six", count=5)
    assert saw_message(group, "ended-other-won", winner="Bo")

An unknown key or variable raises `LookupError`, so a negative assertion cannot pass because of a typo.
"""

from __future__ import annotations

import itertools
import re

from fluent.syntax import ast

from codemojex.local.telegram import EventKind
from codemojex.testing.chats import Chat
from codemojex.testing.participants import Participant
from codemojex.texts import options
from codemojex.texts.language import language as load_language
from codemojex.texts.markup import to_plain_text
from tests.support.catalogs import nodes, variables

# Stands in for an omitted variable. It is a number because messages may select on it or group its digits.
_ANY = 987_654_321
_ANY_RENDERED = re.compile("987,?654,?321")
# With `_ANY`, these select every English plural and ordinal variant.
_COUNTS = (0, 1, 2, 3)


def message_text(key: str, /, *, language: str = "en", **values: object) -> str:
    """Return a message as the player sees it, without markup. All of its variables are required."""
    if missing := _omitted_variables(key, values):
        raise LookupError(f"message {key!r} needs the variables {missing}")
    return to_plain_text(load_language(language).say(key, **values))


def option_name(value: str) -> str:
    """Return the English name of a level, mode or theme."""
    return options.name(load_language("en"), value)


def level_name(level: str) -> str:
    """Return a level's English name, capitalized as in titles and buttons."""
    return option_name(level).capitalize()


def has_message(text: str, key: str, /, **values: object) -> bool:
    """Return whether ``text`` contains an English message. An omitted variable matches any text on one line."""
    omitted = _omitted_variables(key, values)
    selectors = _selectors(key)
    choices = [(_ANY, *_COUNTS) if name in selectors else (_ANY,) for name in omitted]
    for chosen in itertools.product(*choices):
        rendered = message_text(key, **values, **dict(zip(omitted, chosen, strict=True)))
        if re.search(".+".join(map(re.escape, _ANY_RENDERED.split(rendered))), text):
            return True
    return False


def saw_message(viewer: Participant | Chat, key: str, /, **values: object) -> bool:
    """Return whether a chat has ever shown a message, even if it was edited later. See `has_message`."""
    _omitted_variables(key, values)  # validate even if the chat is empty
    chat = viewer.chat if isinstance(viewer, Participant) else viewer
    shown = (event.text for event in chat.events if event.kind in (EventKind.MESSAGE, EventKind.EDITED))
    return any(has_message(text, key, **values) for text in shown)


def _omitted_variables(key: str, values: dict[str, object]) -> list[str]:
    """Return the message's variables that ``values`` lacks, after checking the key and the given names."""
    known = variables("en").get(key)
    if known is None:
        raise LookupError(f"the English catalog has no message {key!r}")
    if unknown := sorted(values.keys() - known):
        raise LookupError(f"message {key!r} has no variables {unknown}; it has {sorted(known)}")
    return sorted(known - values.keys())


def _selectors(key: str) -> set[str]:
    """Return the variables that choose between a message's variants."""
    entry = load_language("en").catalog.entries[key.partition(".")[0]]
    selectors = [each.selector for each in nodes(entry, ast.SelectExpression)]
    return {each.id.name for each in nodes(selectors, ast.VariableReference)}
