"""The route for the player's session: the state that the page loads at launch."""

from __future__ import annotations

from aiohttp import web

from codemojex.game.keyboards import THEMES, Level
from codemojex.game.modes import Mode
from codemojex.miniapp import serializers
from codemojex.miniapp.call import Call
from codemojex.miniapp.responses import json_response
from codemojex.play.actions.miniapp import settings, views
from codemojex.play.actions.types import full_name, language_for
from codemojex.texts import deep_links
from codemojex.texts.language import language

_THEME_SAMPLE_SIZE = 4


async def get_session(call: Call) -> web.Response:
    """Return the player's current state. It does not register the player."""
    session, person = await call.run(views.session), call.launch.person
    if session.is_reachable_again:
        await call.run(settings.resume_messages)
    player_language = language(language_for(session.language))
    name = serializers.name(full_name(person.first_name, person.last_name), player_language)
    return json_response(
        {
            "player": {"id": person.id, "name": name},
            "registered_at": session.registered_at,
            "language": player_language.code,
            "learning": session.learning,
            "checks_drafts": session.checks_drafts,
            "game": session.game and serializers.game(session.game, player_language),
            "room": session.room and serializers.room(session.room, player_language, call.services.bot),
            "rivals": serializers.rivalries(session.rivals, player_language),
            "group": None if call.actor.private else {"title": call.actor.chat.title or ""},
            "daily": {
                "day": session.day,
                "state": session.daily,
                "opens_first": session.opens_daily,
                "streak": session.streak,
                "expired_game_id": session.expired_daily_id,
            },
            "levels": [{"name": level, "places": level.places, "keys": level.size} for level in Level],
            "modes": list(Mode),
            "themes": [
                {"name": theme.name, "symbols": [each.char for each in theme.symbols[:_THEME_SAMPLE_SIZE]]}
                for theme in THEMES.values()
            ],
            "level": session.level,
            "mode": session.mode,
            "theme": session.theme,
            "launch": _launch_target(call),
            "chat_link": deep_links.bot_link(call.services.bot),
        }
    )


def _launch_target(call: Call) -> serializers.Json | None:
    """Return what the opening link or button asks for. The query is not signed, so it cannot name a group."""
    payload = call.launch.start_param
    if deep_links.parse_group_token(payload) is not None:
        return {"kind": "group", "code": None}
    target = deep_links.parse_app_target(payload or call.request.query.get("start", ""))
    return None if target is None else {"kind": target.kind, "code": target.code}
