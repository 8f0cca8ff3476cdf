"""Decide how to show new results in a group: edit the board, repost it at the end of the chat, or send a reply.

A player who types a guess looks at the end of the chat, so the result must appear there. Moving the board takes its
buttons away from other players and costs two of the chat's 20 messages a minute, so it is rate limited.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import datetime

from sqlalchemy import Connection

from codemojex.game.modes import Mode
from codemojex.game.scoring import max_points
from codemojex.outbound import render_cards
from codemojex.outbound.limits.rate_limits import Budgets
from codemojex.outbound.messages import CatchUp, Housekeeping, Outgoing, Reaction, ReactionEmoji, guess_ids_of
from codemojex.play.outbox import board_messages, cards, kinds
from codemojex.play.outbox.addressees import Addressee
from codemojex.play.outbox.cards import Card
from codemojex.play.outbox.outbox import Notice
from codemojex.play.outbox.priority import Priority
from codemojex.play.people import preferences
from codemojex.play.views.boards import feed
from codemojex.play.views.cards import OFF_SCREEN_MESSAGE_COUNT, CardView
from codemojex.texts import Texts
from codemojex.texts.cards import MAX_FEED_LINES, PAGE_SIZE
from codemojex.texts.markup import Html

_FIRST_SUPERGROUP_ID = -1_000_000_000_001  # basic groups have higher ids


@dataclass(frozen=True, slots=True)
class GroupBoard:
    """Builds the next message for a group's board from its current state and pending notices.

    Attributes:
        is_ending_pending: whether the message that announces the end of the game has yet to be sent.
    """

    tx: Connection
    card: Card
    view: CardView
    chat: Addressee
    texts: Texts
    now: datetime
    budgets: Budgets
    is_ending_pending: bool

    def next_message(self, pending: Sequence[Notice]) -> Outgoing:
        """Return the next message to send to the group: an edit of the board, a new board, or a reply with results.

        The board is the message that shows the group's game. It is normally edited in place. It may be posted again at
        the end of the chat if a player asks for it, types a guess while it is out of view, or the game ends while it
        is out of view. If the board cannot move, such guesses get a reply instead, unless the `quiet` setting is on.

        The message may cover only some of the notices. Its ``ids`` lists them, and the caller returns the rest to the
        outbox for a later message.

        Args:
            pending: the board's undelivered notices (rows of the outbox). Each asks to redraw the board or carries the
                result of a guess. All must have the same ``sends`` (the count of earlier send attempts), because the
                message records one attempt number for all of them.
        """
        requests = [notice for notice in pending if cards.asks_to_repost(notice) and self.view.game.open]
        if self.card.message_id is None:
            return self._new_board(pending, requests)
        unseen_results = [
            notice
            for notice in pending
            if cards.is_typed_result(notice) and not self._is_visible_to_guesser(notice)
        ]
        if self._should_move_for_ending(unseen_results):
            return self._board(pending, self._target_thread(requests or unseen_results))
        if not requests and not unseen_results:
            return self._board(pending)
        if self.view.game.open:
            return self._move_if_allowed(pending, requests, unseen_results)
        return (
            self._board(pending)
            if self._is_enabled("quiet")
            else self._reply_or_edit(pending, unseen_results)
        )

    def _new_board(self, pending: Sequence[Notice], requests: Sequence[Notice]) -> Outgoing:
        """Return a new message for a board that has no message yet, in the thread of the latest request or guess."""
        typed_results = [notice for notice in pending if cards.is_typed_result(notice)]
        return self._board(pending, self._target_thread(requests or typed_results or pending))

    def _should_move_for_ending(self, unseen_results: Sequence[Notice]) -> bool:
        """Return whether the game's end is about to be announced while the board has scrolled out of view."""
        return self.is_ending_pending and (bool(unseen_results) or self.view.out_of_sight)

    def _target_thread(self, causes: Sequence[Notice]) -> int:
        """Return the thread of the latest notice that calls for a new message, or else the board's own thread."""
        return causes[-1].thread_id if causes else self.card.topic or self.card.thread_id

    def _move_if_allowed(
        self, pending: Sequence[Notice], requests: Sequence[Notice], unseen_results: Sequence[Notice]
    ) -> Outgoing:
        """Repost an open game's board at the end of the chat, if enough time has passed since it was last posted.

        Otherwise, send the results as a reply, or edit the board now and repost it later.

        Args:
            requests: the notices that ask for the board to be sent again.
            unseen_results: the results of typed guesses whose players cannot see the board.
        """
        thread_id, is_quiet = self._target_thread(requests or unseen_results), self._is_enabled("quiet")
        wait_s = self._seconds_until_move(is_requested=bool(requests), is_quiet=is_quiet)
        if wait_s <= 0 and all(notice.thread_id == thread_id for notice in unseen_results):
            return self._board(pending, thread_id)
        if is_quiet or not unseen_results:
            return self._board(pending, catch_up=CatchUp(self.card.id, wait_s, move_to=thread_id))
        return self._reply_or_edit(pending, unseen_results)

    def _is_visible_to_guesser(self, result: Notice) -> bool:
        """Return whether the player who typed a guess can probably still see the board."""
        if self.view.out_of_sight or result.thread_id != self.card.topic:
            return False
        if self.chat.sees_all and self.card.topic >= 0:
            return True  # `out_of_sight` already accounts for every message
        # Only a supergroup numbers all its messages in sequence, including those that privacy mode hides.
        gap = (result.reply_to or 0) - (self.card.message_id or 0)
        return self.card.chat_id <= _FIRST_SUPERGROUP_ID and gap <= OFF_SCREEN_MESSAGE_COUNT

    def _seconds_until_move(self, *, is_requested: bool, is_quiet: bool) -> float:
        """Return the seconds until the board may move again."""
        if is_requested and self.card.message_id == board_messages.first_message_id(self.tx, self.card):
            return 0.0
        posted_at = board_messages.posted_at(self.tx, self.card)
        if posted_at is None:
            return 0.0
        interval_s = self.budgets.board_lag_s if is_requested or is_quiet else self.budgets.board_move_s
        return interval_s - abs(self.now - posted_at).total_seconds()  # the clock may have been set back

    def _reply_or_edit(self, pending: Sequence[Notice], unseen_results: Sequence[Notice]) -> Outgoing:
        """Reply to the typed guesses, or edit the board first if a player who uses its buttons has waited longer."""
        other_notices = [notice for notice in pending if notice not in unseen_results]
        if any(
            notice.priority == Priority.REPLY and notice.id < unseen_results[0].id for notice in other_notices
        ):
            request = next((notice for notice in other_notices if cards.asks_to_repost(notice)), None)
            move = request and CatchUp(self.card.id, self.budgets.board_lag_s, move_to=request.thread_id)
            return self._board(other_notices, catch_up=move)
        results = [notice for notice in unseen_results if notice.thread_id == unseen_results[0].thread_id]
        lines = feed(self.tx, self.view.game, guess_ids_of(results), len(results)).lines
        catch_up = CatchUp(self.card.id, self.budgets.board_lag_s)
        return self._message(results, self.texts.guess_results(lines, self.view))._replace(
            thread_id=results[0].thread_id,
            reply_to=results[-1].reply_to,
            silent=len(results) > 1,
            housekeeping=Housekeeping(delete_ids=self._guesses_to_delete(results), catch_up=catch_up),
        )

    def _board(
        self, notices: Sequence[Notice], repost_thread_id: int | None = None, catch_up: CatchUp | None = None
    ) -> Outgoing:
        """Return the board as an edit, or as a new message in the thread ``repost_thread_id``."""
        results = [notice for notice in notices if notice.card_id is None]
        page_size = PAGE_SIZE if self.view.game.open else MAX_FEED_LINES
        page = render_cards.requested_page(notices)
        guesses = feed(self.tx, self.view.game, guess_ids_of(results), page_size, page)
        view = self.view._replace(
            guesses=guesses.lines, page=page, pages=max(1, -(-guesses.total // page_size))
        )
        rendered_card = self.texts.card(view, self.now, sees_all=self.chat.sees_all)
        should_react = len(results) == 1 and not self._is_enabled("quiet") and not self._is_enabled("clean")
        housekeeping = self._plan_housekeeping(
            is_repost=repost_thread_id is not None, is_final=any(map(cards.is_final, notices))
        )
        return self._message(notices, rendered_card.text)._replace(
            thread_id=self.card.topic if repost_thread_id is None else repost_thread_id,
            markup=rendered_card.keys,
            card_id=self.card.id,
            edits=self.card.message_id if repost_thread_id is None else None,
            silent=self.card.message_id is not None,
            reaction=choose_reaction(results[0]) if should_react else None,
            housekeeping=replace(
                housekeeping, delete_ids=self._guesses_to_delete(results), catch_up=catch_up
            ),
        )

    def _plan_housekeeping(self, *, is_repost: bool, is_final: bool) -> Housekeeping:
        """Return the follow-up actions after a board is sent: pinning, unpinning and cleaning up its old messages.

        A game's first board is pinned until the game ends. After a repost, the old message is replaced by a short note.

        The original message stays pinned after a move, because each new pin counts against the chat's rate limit.
        """
        if not is_repost and not is_final:
            return Housekeeping()
        first_message_id = board_messages.first_message_id(self.tx, self.card)
        # Only an admin can pin, and admins receive every message.
        should_pin = self.chat.sees_all and not preferences.is_chosen(self.chat, "pin", "off")
        pinned_id, old_message_id = (
            first_message_id if should_pin else None,
            self.card.message_id if is_repost else None,
        )
        obsolete_ids = {old_message_id} - {pinned_id}
        if is_final and (is_repost or pinned_id != self.card.message_id):
            obsolete_ids.add(pinned_id)
        return Housekeeping(
            should_pin=should_pin and is_repost and first_message_id is None and self.view.game.open,
            unpin_id=pinned_id if is_final else None,
            replacement=None if old_message_id is None else (old_message_id, self.texts.board_moved()),
            delayed_delete_ids=tuple(id for id in obsolete_ids if id is not None),
        )

    def _message(self, notices: Sequence[Notice], text: Html) -> Outgoing:
        ids, attempt = tuple(notice.id for notice in notices), notices[0].sends + 1
        return Outgoing(self.card.chat_id, 0, ids, attempt, self.now, text, guess_ids=guess_ids_of(notices))

    def _guesses_to_delete(self, results: Sequence[Notice]) -> tuple[int, ...]:
        """Return the guess messages to delete, if the group has the `clean` setting on."""
        message_ids = (
            notice.reply_to
            for notice in results
            if cards.is_typed_result(notice) and self._is_enabled("clean")
        )
        return tuple(id for id in message_ids if id is not None)

    def _is_enabled(self, setting: str) -> bool:
        return preferences.is_chosen(self.chat, setting, "on")


def choose_reaction(result: Notice) -> Reaction | None:
    """Return the reaction to a typed guess. It reveals no more than the game's mode does."""
    if result.kind != kinds.RESULT.name or result.reply_to is None or not cards.is_typed_result(result):
        return None
    places = len(result.data["symbols"])
    if result.data["total"] == max_points(places) or result.data.get("exact") == places:
        return Reaction(result.reply_to, ReactionEmoji.CORRECT)
    if "points" not in Mode(result.data["mode"]).spec.reveals:
        return Reaction(result.reply_to, ReactionEmoji.SCORED)
    return Reaction(
        result.reply_to, ReactionEmoji.NEW_BEST if result.data.get("new_best") else ReactionEmoji.NOT_BEST
    )
