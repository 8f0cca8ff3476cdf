"""The table of notice kinds agrees with the code that writes and renders them."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import get_args, get_origin, get_type_hints, is_typeddict

import codemojex
from codemojex.play.outbox import kinds
from codemojex.texts import texts_in

# The text fields of payloads that are known not to be a player's name. `text` is a whole, rendered message.
NOT_NAMES = {
    "against_hint", "best", "code", "commitment", "day", "days", "easier_level", "group", "level", "misplaced", "mode",
    "next_level", "nonce", "out", "packed", "reason", "room", "secret", "symbol", "symbols", "text", "today", "updates",
}  # fmt: skip


def text_fields(hint, field=None):
    """Yield the fields of a payload type that hold text, at any depth."""
    if hint is str:
        yield field
    elif is_typeddict(hint):
        for name, inner in get_type_hints(hint).items():
            yield from text_fields(inner, name)
    elif get_origin(hint) is not Mapping:
        for inner in get_args(hint):
            yield from text_fields(inner, field)


def test_every_text_field_is_classified_for_privacy_deletion():
    undeclared = {
        f"{kind.name}.{field}"
        for kind in kinds.KINDS.values()
        for field in set(text_fields(kind.payload)) - NOT_NAMES - set(kind.name_fields)
    }

    # If a new field holds a player's name, add it to its kind's `name_fields`; `/privacy forget` then erases it.
    assert undeclared == {"document.name"}  # the name of a file


def test_every_kind_has_a_renderer():
    # `outbound.render_cards` renders a card from its game.
    assert texts_in("en")._notices.keys() == kinds.KINDS.keys() - {kinds.CARD.name}


def test_declared_name_fields_exist_in_the_payload():
    for kind in kinds.KINDS.values():
        assert get_type_hints(kind.payload).keys() >= set(kind.name_fields), kind.name


def test_only_the_outbox_creates_untyped_notices():
    package = Path(codemojex.__file__).parent
    untyped = {
        path.relative_to(package).as_posix()
        for path in package.rglob("*.py")
        if any(call in path.read_text(encoding="utf-8") for call in ("NewNotice(", "outbox.write("))
    }

    assert untyped == {"play/outbox/kinds.py", "play/outbox/outbox.py"}
