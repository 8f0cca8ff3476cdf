"""Announce the end of a daily, a page of chats at a time.

Players who did not finish get the code, and their cards and the groups' posts get a final update. Players who finished
get nothing: they have seen the code, and their cards have no buttons left.
"""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime

from sqlalchemy import Connection, bindparam, select

from codemojex.play.lifecycle import ending_notices
from codemojex.play.outbox import cards, kinds, outbox
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.outbox.outbox import Mint, NoticeRef
from codemojex.play.outbox.priority import Priority
from codemojex.play.results import best_guesses
from codemojex.play.rooms.games import EndReason
from codemojex.store.postgres import plan_each_call
from codemojex.store.schema import AnyRow, finishes, guesses
from codemojex.store.schema import cards as cards_
from codemojex.store.statements import pair_in_list_by_index


def write_page(
    tx: Connection, game: AnyRow, after: int, max_notices: int, now: datetime, mint: Mint
) -> tuple[list[NoticeRef], int | None]:
    """Write the notices for the chats that follow the chat id ``after``. Every result must have been recorded.

    Returns:
        The notices, and the id of the last chat that was examined, or None if there are no more.
    """
    plan_each_call(tx)  # a plan for the average game may read all of its cards
    page_size = max_notices // 2  # a player may get both a card update and the ending
    params = {"game": game.id, "after": after, "limit": page_size}
    pages = card_rows, results = (
        tx.execute(_SELECT_CARDS, params).all(),
        tx.execute(_SELECT_RESULTS, params).all(),
    )
    last_chat_id = min((page[-1].chat_id for page in pages if len(page) == page_size), default=None)
    if last_chat_id is not None:
        # The last chat may have posts in more topics than the page had room for.
        card_rows = tx.execute(_SELECT_CARDS_UNTIL, params | {"until": last_chat_id}).all()
        results = [row for row in results if row.chat_id <= last_chat_id]

    finisher_ids = {row.chat_id for row in results if row.cracked or row.guesses >= game.guess_limit}
    endings = _endings(tx, game, {row.chat_id for row in results} - finisher_ids)
    # Cards come first, so that an ending appears below a card that has not been sent yet.
    refs = cards.retire_in_bulk(
        tx, mint, now, [row.id for row in card_rows if row.chat_id not in finisher_ids]
    )
    return refs + outbox.write_many(tx, mint, now, endings), last_chat_id


def _endings(tx: Connection, game: AnyRow, player_ids: Collection[int]) -> list[NewNotice]:
    """Return the endings for players who did not finish. They are silent, because it may be night for the player.

    They give no rank for an abandoned game, and do not name the winner, who is a stranger.
    """
    if not player_ids:
        return []
    outcome = ending_notices.outcome(game, EndReason(game.closed_reason))
    seats = [(game.id, player_id) for player_id in player_ids]
    topics = {row.player_id: row.thread_id for row in tx.execute(_SELECT_TOPICS, {"seats": seats})}
    return [
        kinds.ENDED.to(
            player_id,
            {**outcome, **ending_notices.own_result(standing._replace(rank=None), 0), "silent": True},
            thread_id=topics.get(player_id, 0),
            game_id=game.id,
            priority=Priority.BULK,
        )
        for _, standing in best_guesses.lock_for_players(tx, game, player_ids)
        if (player_id := standing.player_id) in player_ids  # or they have just been forgotten
    ]


_CARDS = select(cards_.c.id, cards_.c.chat_id).where(
    cards_.c.game_id == bindparam("game"), cards_.c.chat_id > bindparam("after")
)
_SELECT_CARDS = _CARDS.order_by(cards_.c.chat_id).limit(bindparam("limit"))
_SELECT_CARDS_UNTIL = _CARDS.where(cards_.c.chat_id <= bindparam("until"))
# Telegram gives a private chat the id of the person in it.
_SELECT_RESULTS = (
    select(finishes.c.player_id.label("chat_id"), finishes.c.cracked, finishes.c.guesses)
    .where(finishes.c.game_id == bindparam("game"), finishes.c.player_id > bindparam("after"))
    .order_by(finishes.c.player_id)
    .limit(bindparam("limit"))
)
_SELECT_TOPICS = (
    select(guesses.c.player_id, guesses.c.thread_id)
    .where(pair_in_list_by_index(guesses.c.game_id, guesses.c.player_id, "seats"), guesses.c.thread_id != 0)
    .order_by(guesses.c.ordinal)
)
