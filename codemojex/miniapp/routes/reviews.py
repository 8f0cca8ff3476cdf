"""The route that returns the coach's review of a finished game."""

from __future__ import annotations

import asyncio

from aiohttp import web

from codemojex.miniapp import serializers
from codemojex.miniapp.call import Call
from codemojex.miniapp.responses import json_response
from codemojex.play.actions.miniapp import reviews

# The pauses between checks for the finished review. Their sum must be less than the grace period that requests get at
# shutdown.
_POLL_DELAYS_S = (0.05, 0.1, 0.2, 0.4, 1.0)


async def get_review(call: Call) -> web.Response:
    """Request a review and wait briefly for it. Status 202 tells the client to ask again."""
    game_id = call.number("id")
    data = await call.run(reviews.request, game_id)
    for pause_s in _POLL_DELAYS_S:
        if data is not None:
            break
        await asyncio.sleep(pause_s)
        data = await call.run(reviews.result, game_id)
    if data is None:
        return json_response({"review": None}, 202)
    return json_response({"review": serializers.review(data, call.language)})
