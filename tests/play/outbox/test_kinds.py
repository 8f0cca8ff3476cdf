"""The table of notice kinds agrees with the code that writes and renders them."""

from __future__ import annotations

from pathlib import Path
from typing import get_type_hints

import codemojex
from codemojex.play.outbox import kinds, version_0_2
from codemojex.texts import texts_in


def test_every_kind_has_a_renderer():
    # `outbound.render_cards` renders a card from its game.
    assert texts_in("en")._notices.keys() == kinds.KINDS.keys() - {kinds.CARD.name}


def test_every_kind_of_version_0_2_is_still_known():
    assert kinds.KINDS.keys() >= version_0_2.KINDS


def test_name_fields_are_fields_of_the_payload():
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
