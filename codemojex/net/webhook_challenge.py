"""What the webhook and its check share: how a request authenticates itself, and how the bot identifies itself."""

from __future__ import annotations

import hmac

SECRET_FILE = "webhook.secret"  # noqa: S105 - the file's name
"""The file in the home folder that holds the secret if WEBHOOK_SECRET is unset."""
SECRET_HEADER = "X-Telegram-Bot-Api-Secret-Token"  # noqa: S105 - the header's name
CHALLENGE_HEADER = "X-Codemojex-Challenge"
PROOF_HEADER = "X-Codemojex-Proof"


def prove(token: str, challenge: str) -> str:
    """Return the answer to a challenge, which only a process with the bot's token can compute.

    Anyone may send a challenge. The prefix keeps the answer useless for anything else that the token signs.
    """
    return hmac.new(
        token.encode(), f"webhook check:{challenge}".encode("utf-8", "replace"), "sha256"
    ).hexdigest()
