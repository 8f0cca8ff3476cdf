"""Verify the signature of initData, by the algorithm that Telegram publishes for Mini Apps."""

from __future__ import annotations

import hmac
from urllib.parse import parse_qsl

_MAX_FIELDS = 64  # Telegram sends about ten


def secret_key(token: str) -> bytes:
    """Derive from a bot token the key that Telegram uses to sign that bot's initData."""
    return hmac.digest(b"WebAppData", token.encode(), "sha256")


def verified_fields(init_data: str, key: bytes) -> dict[str, str] | None:
    """Return the fields of initData without the hash, or None if ``key`` did not sign exactly these fields."""
    try:
        pairs = parse_qsl(
            init_data,
            keep_blank_values=True,
            strict_parsing=True,
            errors="strict",
            max_num_fields=_MAX_FIELDS,
        )
        fields = dict(pairs)
        received_hash = fields.pop("hash", "").encode()
        signed_data = "\n".join(f"{name}={fields[name]}" for name in sorted(fields)).encode()
    except ValueError:
        return None
    # The signed text must be unambiguous. Otherwise an attacker could move the boundaries between names and values
    # without changing the signature.
    is_ambiguous = (
        len(pairs) != len(fields) + 1 or signed_data.count(b"\n") >= len(fields) or "=" in "".join(fields)
    )
    is_authentic = hmac.compare_digest(hmac.digest(key, signed_data, "sha256").hex().encode(), received_hash)
    return fields if is_authentic and not is_ambiguous else None
