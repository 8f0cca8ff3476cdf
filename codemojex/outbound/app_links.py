"""Build the links that open a game card's game in the Mini App."""

from __future__ import annotations

from dataclasses import dataclass

from telegram import Bot

from codemojex.play.outbox.cards import Card, CardKind
from codemojex.play.rooms import group_links
from codemojex.texts.app_buttons import app_address
from codemojex.texts.deep_links import game_payload, post_app_link


@dataclass(frozen=True, slots=True)
class AppLinks:
    """Builds each card's link. ``url`` is the Mini App's address."""

    bot: Bot
    url: str

    def for_card(self, card: Card) -> str | None:
        """Return the link for a card, or None if the Mini App cannot be opened from its chat.

        Telegram allows `web_app` buttons only in private chats. A group needs a link to the main Mini App,
        which works only after the operator has set that up with BotFather.
        """
        if card.chat_id > 0:
            return app_address(self.url, game_payload(card.game_id))
        if not self.bot.bot.has_main_web_app:
            return None
        if card.kind is CardKind.POST:
            token = group_links.make_token(self.bot.token.encode(), card.chat_id, card.thread_id)
            return post_app_link(self.bot, token)
        return group_app_link(self.bot.username, self.bot.token, card.chat_id, card.thread_id)


def group_app_link(username: str, bot_token: str, chat_id: int, thread_id: int = 0) -> str:
    """Return the link that opens the game of a group or topic in the bot's main Mini App."""
    return (
        f"https://t.me/{username}?startapp=g_{group_links.make_token(bot_token.encode(), chat_id, thread_id)}"
    )
