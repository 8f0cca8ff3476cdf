"""Leak a secret on purpose, to show that the scan finds it."""

from __future__ import annotations

import httpx

from codemojex.miniapp import serializers
from codemojex.texts import language, symbols


def symbol_names(code: str, secret: str) -> str:
    """Return the names of the secret's symbols in a language."""
    return ", ".join(str(symbols.name(language.language(code), char)) for char in secret)


PLANTED = {
    "as it is": lambda played: f"psst: {played.secret}",
    "spread out": lambda played: " - ".join(played.secret),
    "joined as for the seal": lambda played: "\x1e".join(played.secret),
    "in JSON's escapes": lambda played: '{"secret": "' + played.secret.encode("utf-16-be").hex("~", 2) + '"}',
    "by name": lambda played: symbol_names("en", played.secret),
    "by name in Russian": lambda played: symbol_names("ru", played.secret).upper(),
    "the nonce": lambda played: f"nonce {played.nonce.upper()}",
}


def planted(form, played) -> str:
    """Return a text that leaks the secret in the given form."""
    return PLANTED[form](played).replace("~", "\\u").replace('"secret": "', '"secret": "\\u')


async def post(game, method: str, files=None, **params) -> None:
    """Make a request as the bot."""
    async with httpx.AsyncClient(verify=False) as http:
        await http.post(f"{game.telegram.url}/bot{game.telegram.token}/{method}", data=params, files=files)


def plant(monkeypatch, change):
    """Make the API pass each game's JSON through ``change``."""
    original = serializers.game
    monkeypatch.setattr(serializers, "game", lambda *args: change(original(*args)))
