"""Remove the bot token from an error response, because a relay in front of the Bot API may quote the request's path."""

from __future__ import annotations

import re
from urllib.parse import unquote, urlsplit

_BOT_PATH = re.compile(r"(?P<prefix>.*)/bot(?P<bot_id>[0-9]+):(?P<secret>[^/]+)/[^/]*")
# These match the character itself, and its escapes in JSON and in a URL that was encoded any number of times.
_SLASH = r"(?:\\?/|%(?:25)*2F)"
_COLON = r"(?::|%(?:25)*3A)"


def without_token(payload: bytes, url: str) -> bytes:
    """Return ``payload`` without the token in ``url``, and without the path before it, which may also be secret."""
    path = _BOT_PATH.fullmatch(unquote(urlsplit(url).path))
    if path is None:
        return payload
    prefix = _SLASH.join(map(re.escape, path["prefix"].split("/")))
    start = f"{path['bot_id']}{_COLON}"
    # In a path, any ending counts, because a long error message may be cut off inside the token.
    pattern = rf"(?:{prefix}{_SLASH})?bot{start}[\w-]+|{start}{re.escape(path['secret'])}"
    return re.sub(pattern.encode(), b"[secret]", payload, flags=re.IGNORECASE)
