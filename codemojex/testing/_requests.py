"""Extract the texts of a Bot API request, in each form in which a person could read them."""

from __future__ import annotations

import html
import json
import re
from collections.abc import Iterator
from typing import Any

from codemojex.local.telegram import Request
from codemojex.local.telegram.files import Files
from codemojex.texts.symbols import DRAFT_PREFIX

_HTML_TAG = re.compile(r"<[^<>]*>")
# A card shows the draft on a line of its own, and the toast for a key begins with the draft.
_CARD_DRAFT, _TOAST_DRAFT = re.compile(f"^{DRAFT_PREFIX} .*", re.MULTILINE), re.compile(r"\A[^\w\s]{4,}")


def texts_of(request: Request, files: Files) -> Iterator[tuple[str, bool]]:
    """Yield each text in a request's parameters and files, and whether it shows the recipient's draft.

    A text with a draft is yielded twice: whole, and without the draft.
    """
    params = dict(request.params)
    pattern = _TOAST_DRAFT if request.method == "answerCallbackQuery" else _CARD_DRAFT
    if isinstance(text := params.get("text"), str) and pattern.search(text):
        yield text, True
        params["text"] = pattern.sub("", text)
    contents = [upload.content.decode(errors="replace") for upload in request.uploads]
    for value in (params, *contents):
        yield from ((each, False) for each in _extract_texts(value, files))


def _extract_texts(value: Any, files: Files) -> Iterator[str]:
    """Yield every text in a value, including inside JSON, HTML and the earlier uploads whose ids it has."""
    if isinstance(value, str):
        yield value
        if value in files:
            yield from _extract_texts(files[value].content.decode(errors="replace"), files)
        elif value[:1] in ("{", "["):
            try:
                yield from _extract_texts(json.loads(value), files)
            except ValueError:
                return
        elif "<" in value:
            yield html.unescape(_HTML_TAG.sub("", value))
    elif isinstance(value, dict | list):
        items = list(value.values()) if isinstance(value, dict) else value
        yield " ".join(str(each) for each in items if isinstance(each, str | int))
        for each in items:
            yield from _extract_texts(each, files)
