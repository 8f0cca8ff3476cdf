"""A python-telegram-bot client for a local Telegram."""

from __future__ import annotations

from telegram import Bot
from telegram.request import HTTPXRequest


def plain_http_bot(token: str, base_url: str) -> Bot:
    """Return a client that skips loading the certificate store twice, which takes longer than most tests."""
    request, polling_request = (HTTPXRequest(httpx_kwargs={"verify": False}) for _ in range(2))
    return Bot(token, base_url=base_url, request=request, get_updates_request=polling_request)
