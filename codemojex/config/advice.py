"""Advice that several messages give. It depends on how the bot is deployed, which the program cannot always know."""

import re
from urllib.parse import urlsplit

_TOKEN_SEGMENT = re.compile(r"/bot($|[0-9]+:)")

RESTART_ADVICE = (
    "restart the bot (with Compose, run `docker compose up -d`; its `restart` keeps the old settings)"
)

OTHER_BOT_ADVICE = (
    "use the token of the database's bot, or set DATABASE_URL to another database. "
    "With Compose, give each bot its own COMPOSE_PROJECT_NAME, and do not run `down --volumes`, which would delete "
    "the other bot's data and backups (see docs/operating/container.md)"
)


def api_url_mistake(api_url: str) -> str | None:
    """Return how to correct a TELEGRAM_API_URL whose path may be why the token seems wrong; None if it has no path.

    Telegram answers 404 both for an unknown path and for a malformed token. Such a URL is not refused in advance,
    because a relay may serve the API under any path. The advice never quotes the URL, which may contain the token.
    """
    path = urlsplit(api_url).path
    if _TOKEN_SEGMENT.search(path):
        return (
            "remove /bot and all that follows it from TELEGRAM_API_URL, because the bot adds that part itself"
        )
    return "check the path of TELEGRAM_API_URL, and then the token" if path else None
