"""Routes for the player's session (the state that the page loads at launch), statistics and daily reminder."""

from __future__ import annotations

from aiohttp import web
from pydantic import Field

from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.miniapp import serializers
from codemojex.miniapp.bodies import Body
from codemojex.miniapp.call import Call
from codemojex.miniapp.responses import json_response
from codemojex.play.actions.miniapp import games, views
from codemojex.play.actions.types import full_name, language_for
from codemojex.texts import deep_links
from codemojex.texts.language import language


class Reminder(Body):
    """The request body that sets the daily reminder. ``time_zone`` is an IANA name, such as ``Europe/Paris``."""

    enabled: bool
    time_zone: str | None = Field(None, max_length=64)


async def get_session(call: Call) -> web.Response:
    """Return the player's current state. It does not register the player."""
    session, person = await call.run(views.session), call.launch.person
    player_language = language(language_for(session.language))
    name = serializers.name(full_name(person.first_name, person.last_name), player_language)
    return json_response(
        {
            "player": {"id": person.id, "name": name},
            "registered_at": session.registered_at,
            "language": player_language.code,
            "learning": session.learning,
            "game": session.game and serializers.game(session.game, player_language),
            "room": session.room and serializers.room(session.room, player_language, call.services.bot),
            "rivals": [serializers.rivalry(standing, player_language) for standing in session.rivals],
            "group": None if call.actor.private else {"title": call.actor.chat.title or ""},
            "daily": {"day": session.day, "state": session.daily},
            "levels": [{"name": level, "places": level.places, "keys": level.size} for level in Level],
            "modes": list(Mode),
            "level": session.level,
            "mode": session.mode,
            "launch": _launch_target(call.launch.start_param),
        }
    )


async def get_stats(call: Call) -> web.Response:
    """Return the player's statistics."""
    stats = await call.run(views.stats)
    return json_response(
        {
            "games": stats.games,
            "cracked": stats.cracked,
            "rating": stats.rating,
            "streak": stats.streak,
            "best_streak": stats.best_streak,
            "distribution": [{"guesses": guesses, "games": count} for guesses, count in stats.distribution],
        }
    )


async def set_reminder(call: Call) -> web.Response:
    """Turn the daily reminder on or off."""
    body = call.body(Reminder)
    return json_response({"enabled": await call.run(games.set_reminder, body.enabled, body.time_zone)})


def _launch_target(start_param: str) -> serializers.Json | None:
    if (code := deep_links.parse_challenge_code(start_param)) is not None:
        return {"kind": "challenge", "code": code}
    if (code := deep_links.parse_room_code(start_param)) is not None:
        return {"kind": "room", "code": code}
    if deep_links.parse_group_token(start_param) is not None:
        return {"kind": "group", "code": None}
    if (token := deep_links.parse_daily(start_param)) is not None:
        return {"kind": "daily", "code": token or None}
    return None
