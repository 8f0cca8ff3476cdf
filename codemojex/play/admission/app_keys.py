"""Idempotency keys for guesses from the Mini App.

A guess is identified by the chat id and message id of the message that carried it. A guess from the app has no message,
so the app's client sends an idempotency key instead, and a hash of that key serves as the message id. The chat id is
that of the player's private chat, even in a group's game. A key must therefore be unique among all of one player's
guesses, in all their games, but different players may use the same key.
"""

from __future__ import annotations

import hashlib
from collections.abc import Collection
from datetime import datetime
from typing import Final, NamedTuple

from sqlalchemy import Connection, select

from codemojex.play.admission.guesses import Receipt, Source
from codemojex.store.records import fetch
from codemojex.store.schema import guesses
from codemojex.store.statements import pair_in_list_by_index

HIGHEST_APP_MESSAGE_ID: Final = -(1 << 52)
"""The app uses the 2**52 message ids from this value downwards. JSON numbers represent all of them exactly.

Telegram's message ids are positive. A guess composed with buttons has a negative id, which is derived from its draft
and stays above this value for the first 450 billion drafts. The three kinds of id therefore do not collide.
"""


class AdmittedGuess(NamedTuple):
    """The guess that was already admitted under an idempotency key."""

    receipt: Receipt
    symbols: str


def make_source(player_id: int, key: str, at: datetime) -> Source:
    """Return the `Source` for an app guess, with a message id derived from the player's id and ``key``."""
    digest = hashlib.sha256(f"{player_id}:{key}".encode(errors="surrogatepass")).digest()
    return Source(
        player_id,
        HIGHEST_APP_MESSAGE_ID - int.from_bytes(digest[:8]) % -HIGHEST_APP_MESSAGE_ID,
        at,
        in_app=True,
    )


def find_admitted(tx: Connection, ids: Collection[tuple[int, int]]) -> dict[tuple[int, int], AdmittedGuess]:
    """Return the guesses already admitted under these (chat id, message id) pairs, with ``duplicate`` receipts."""
    return {
        (row.chat_id, row.message_id): AdmittedGuess(
            Receipt(row.id, row.number, True, row.game_id, row.player_id), row.symbols
        )
        for row in fetch(tx, _SELECT_ADMITTED_GUESSES, {"ids": ids})
    }


_SELECT_ADMITTED_GUESSES = (
    select(guesses.c.chat_id, guesses.c.message_id, guesses.c.id, guesses.c.number)
    .add_columns(guesses.c.game_id, guesses.c.player_id, guesses.c.symbols)
    .where(pair_in_list_by_index(guesses.c.chat_id, guesses.c.message_id, "ids"))
)
