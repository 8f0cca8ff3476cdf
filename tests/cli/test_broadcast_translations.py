"""`codemojex broadcast` takes a translation for any language."""

from __future__ import annotations

import pytest

from codemojex.cli import broadcast
from codemojex.config.errors import CommandError
from codemojex.config.locales import LANGUAGES


@pytest.fixture
def messages(monkeypatch) -> dict[str, str]:
    """The messages that the command would send, by language."""
    sent: dict[str, str] = {}
    monkeypatch.setattr(broadcast, "_send", lambda messages, **_: sent.update(messages))
    return sent


def test_each_language_gets_its_translation(messages):
    broadcast.broadcast("News", translation=[f"{code}=1+1={code}" for code in LANGUAGES[1:]])

    assert "News" in messages["en"]
    assert all(f"1+1={code}" in messages[code] for code in LANGUAGES[1:])


def test_the_ru_flag_translates_only_russian(messages):
    broadcast.broadcast("News", ru="Новости")

    assert "Новости" in messages.pop("ru")
    assert all("News" in message for message in messages.values())


@pytest.mark.parametrize("translations", [["xx=News"], ["ru"], ["ru= "], ["ru=1", "ru=2"]])
def test_an_invalid_translation_sends_nothing(messages, translations):
    with pytest.raises(CommandError):
        broadcast.broadcast("News", translation=translations)

    assert messages == {}
