"""Sign the launch data (initData) that Telegram passes to a Mini App.

This follows the algorithm in Telegram's Mini Apps documentation and shares no code with the
validator in `codemojex.miniapp`, so that a mistake in either one makes the tests fail.
"""

import hmac
import json
from collections.abc import Mapping
from typing import Any
from urllib.parse import quote, urlencode

# Telegram adds an Ed25519 signature for third parties. Only Telegram has that key, so this value
# is not a valid signature. It is still included in the hash, as the real one is.
PLACEHOLDER_SIGNATURE = "A" * 86


def sign(
    token: str,
    user: Mapping[str, Any] | None,
    *,
    auth_date: float,
    start_param: str | None = None,
    **fields: str | int | Mapping[str, Any] | None,
) -> str:
    """Return initData for `user`, signed with the bot's token.

    Args:
        token: The bot's token.
        user: A WebAppUser object, such as `{"id": 1, "first_name": "Ann"}`.
        auth_date: The time of the launch, in Unix seconds.
        start_param: The `startapp` value of the link that opened the app.
        **fields: Other fields, such as `query_id` or `chat_type`. Mappings are written as JSON,
            and fields whose value is None are omitted.
    """
    values = {
        "user": user,
        "start_param": start_param,
        "auth_date": int(auth_date),
        "signature": PLACEHOLDER_SIGNATURE,
        **fields,
    }
    pairs = {name: _as_text(value) for name, value in values.items() if value is not None}
    data_check_string = "\n".join(f"{name}={pairs[name]}" for name in sorted(pairs))
    secret_key = hmac.digest(b"WebAppData", token.encode(), "sha256")
    pairs["hash"] = hmac.digest(secret_key, data_check_string.encode(), "sha256").hex()
    return urlencode(pairs, quote_via=quote)


def _as_text(value: object) -> str:
    if not isinstance(value, Mapping):
        return str(value)
    # Telegram escapes slashes, so a validator that re-serializes the JSON fails in tests as it would in production.
    return json.dumps(dict(value), ensure_ascii=False, separators=(",", ":")).replace("/", r"\/")
