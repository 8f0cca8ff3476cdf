"""Find what Telegram's own client would show badly in a chat that is as narrow as a phone."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from codemojex.texts.widths import shown_label


def cut_labels(keyboard: Iterable[Sequence[Mapping[str, Any]]]) -> list[str]:
    """Return the labels that do not fit, as the client shows them: ``assert not cut_labels(message.keyboard)``."""
    shown = ((key["text"], shown_label(key["text"], len(row))) for row in keyboard for key in row)
    return [cut for label, cut in shown if cut != label]
