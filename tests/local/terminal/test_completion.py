"""Tab completion of commands, their arguments and symbol names."""

from __future__ import annotations

import pytest
from prompt_toolkit.completion import CompleteEvent
from prompt_toolkit.document import Document

from codemojex.local.terminal.letters import Letters
from codemojex.local.terminal.screen import ChatCompleter
from tests.local.terminal.conftest import KEYS
from tests.local.terminal.terminals import CHOICES

COMPLETER = ChatCompleter(Letters(KEYS), lambda: [("new", "start a game"), ("help", "how to play")], CHOICES)


@pytest.mark.parametrize(
    ("typed", "offered"),
    [
        ("/", "/new /help"),
        ("/n", "/new"),
        ("/new ", "easy normal hard classic pegs blind fruit animals"),
        ("/new h", "hard"),
        ("/NEW H", "hard"),
        ("/new hard ", "classic pegs blind fruit animals"),
        ("/new hard 15 ", "classic pegs blind fruit animals"),
        ("/new hard e", ""),
        ("/new fruit pegs ", "easy normal hard"),
        ("/new  an", "animals"),
        ("/help ", ""),
        ("/settings ", "language mode"),
        ("/settings language ", "en ru"),
        ("/settings mode p", "pegs"),
        ("/settings mode pegs ", ""),
        ("ban", "🍌"),
        ("", ""),
    ],
)
def test_completion_offers_matching_words_from_option_groups_not_yet_used(typed: str, offered: str) -> None:
    completions = COMPLETER.get_completions(Document(typed), CompleteEvent())
    assert [completion.text for completion in completions] == offered.split()
