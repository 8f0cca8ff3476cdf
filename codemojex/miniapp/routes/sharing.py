"""Share a result, with the same text as ``/share`` in the chat."""

from __future__ import annotations

import asyncio

import structlog
from aiohttp import web
from telegram.error import TelegramError

from codemojex.miniapp.call import Call
from codemojex.miniapp.responses import json_response
from codemojex.miniapp.serializers import Json, links_open_app
from codemojex.net.bot_api import describe_error
from codemojex.play.actions.miniapp import games
from codemojex.texts import texts_in
from codemojex.texts.deep_links import share_link
from codemojex.texts.markup import to_plain_text

log = structlog.get_logger(__name__)

_PREPARE_TIMEOUT_S = 1.5


async def share(call: Call) -> web.Response:
    """Return a game's result as text, with the id of a prepared Telegram message that the player can share."""
    shared_result = await call.run(games.share, call.number("id"))
    texts, card, is_challenge = (
        texts_in(call.language.code),
        shared_result.card,
        shared_result.challenge_code is not None,
    )
    bot = call.services.bot
    link = share_link(bot, shared_result.challenge_code, shared_result.friend_token, app=links_open_app(bot))
    return json_response(
        {
            "text": to_plain_text(texts.shared(card, challenge=is_challenge)),
            "link": link,
            "challenge": is_challenge,
            "prepared_id": await _prepare_inline_message(
                call, texts.offer_result(card, link, challenge=is_challenge)
            ),
        }
    )


async def _prepare_inline_message(call: Call, result: Json) -> str | None:
    """Store an inline result at Telegram and return its id, or None if that fails."""
    try:
        async with asyncio.timeout(_PREPARE_TIMEOUT_S):
            prepared_message = await call.services.bot.save_prepared_inline_message(
                call.launch.person.id,
                result,  # type: ignore[arg-type]  # already in the Bot API's form
                allow_user_chats=True,
                allow_bot_chats=True,
                allow_group_chats=True,
                allow_channel_chats=True,
            )
    except (TelegramError, TimeoutError) as error:
        log.warning(
            "cannot prepare a message to share",
            event_key="miniapp.prepare_share_failed",
            error=describe_error(error),
        )
        return None
    return prepared_message.id
