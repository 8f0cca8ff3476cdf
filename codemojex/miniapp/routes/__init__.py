"""The table of API routes. The server authenticates a request and checks group membership before calling a handler."""

from __future__ import annotations

from codemojex.miniapp.router import Route
from codemojex.miniapp.routes import (
    events,
    friends,
    games,
    records,
    reviews,
    rooms,
    session,
    settings,
    sharing,
)

ROUTES = (
    Route("GET", "api/session", session.get_session, is_entrance=True),
    Route("GET", "api/stats", records.get_stats),
    Route("GET", "api/leaderboard", records.get_leaderboard),
    Route("GET", "api/settings", settings.get_settings),
    Route("PUT", "api/settings", settings.change_settings, takes_body=True),
    Route("PUT", "api/reminder", settings.set_reminder, takes_body=True),
    Route("POST", "api/games", games.start_game, takes_body=True),
    Route("POST", "api/daily", games.start_daily),
    Route("POST", "api/challenges/{code}", games.accept_challenge),
    Route("GET", "api/games/{id}", games.get_game),
    Route("POST", "api/games/{id}/guesses", games.submit_guess, takes_body=True),
    Route("PUT", "api/games/{id}/hints/{number}", games.take_hint),
    Route("PUT", "api/games/{id}/notes", games.save_notes, takes_body=True),
    Route("POST", "api/games/{id}/give-up", games.give_up),
    Route("POST", "api/games/{id}/rematch", games.rematch),
    Route("POST", "api/games/{id}/review", reviews.get_review),
    Route("POST", "api/games/{id}/share", sharing.share),
    Route("GET", "api/friends", friends.get_friends),
    Route("POST", "api/friends", friends.add_friend, takes_body=True),
    Route("DELETE", "api/friends/{code}", friends.remove_friend),
    Route("GET", "api/friend-links/{code}", friends.get_inviter),
    Route("PUT", "api/friend-link", friends.get_link),
    Route("POST", "api/friend-link", friends.replace_link),
    Route("PUT", "api/room", rooms.enter_room),
    Route("DELETE", "api/room", rooms.leave_room),
    Route("POST", "api/room/games", rooms.start_room_game, takes_body=True),
    Route("POST", "api/rooms/{code}/members", rooms.join_room),
    Route("GET", "api/events", events.stream_events, streams=True),
)
