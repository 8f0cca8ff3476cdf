"""A python-telegram-bot client for a local Telegram."""

from __future__ import annotations

from telegram import Bot

from codemojex.net.bot_api import AiohttpRequest


def plain_http_bot(token: str, base_url: str) -> Bot:
    """Return a client with long timeouts on the game's transport, which costs far less CPU time than the default."""
    request, polling_request = (AiohttpRequest(connect_s=60, read_s=60) for _ in range(2))
    return Bot(token, base_url=base_url, request=request, get_updates_request=polling_request)
