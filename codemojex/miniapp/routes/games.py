"""Routes that start, read, play and end games."""

from __future__ import annotations

import re
import time
from typing import Annotated

from aiohttp import web
from pydantic import Field

from codemojex.game.keyboards import THEMES, Level
from codemojex.game.modes import Mode
from codemojex.miniapp import serializers
from codemojex.miniapp.bodies import Body, check_choice
from codemojex.miniapp.call import Call
from codemojex.miniapp.errors import ApiError
from codemojex.miniapp.responses import json_response, no_content
from codemojex.miniapp.serializers import Json
from codemojex.play.actions import contests
from codemojex.play.actions.miniapp import games, groups, guesses, views
from codemojex.play.actions.miniapp.types import Entered, GameSnapshot, Notes
from codemojex.play.actions.types import RateLimitKind, RequestedOptions
from codemojex.texts.deep_links import parse_post_link
from codemojex.texts.markup import to_plain_text

_IDEMPOTENCY_KEY_PATTERN = re.compile(r"[A-Za-z0-9_-]{8,64}")

_Symbol = Annotated[str, Field(max_length=16)]


class NewGame(Body):
    """The request body that starts a game. An omitted option takes the player's or the group's default."""

    level: Level | None = None
    mode: Mode | None = None
    theme: str | None = None
    group: bool = False
    solo: bool = False


class Guess(Body):
    """The request body that submits a guess. Each symbol must be one of the game's ``keys``."""

    symbols: tuple[_Symbol, ...]


class NewNotes(Body):
    """The request body with the player's notes on a game."""

    crossed_out: tuple[_Symbol, ...] = ()
    locked: tuple[_Symbol | None, ...] = ()


async def start_game(call: Call) -> web.Response:
    """Start a game, or resume the open one. A solo game without guesses is replaced if its options differ.

    With ``group``, any member can resume the group's game, even if only admins may start one. With ``solo``, the
    player's room becomes dormant for them. They stay a member, and keep their guesses in a running race, to which
    ``POST api/room/games`` returns.
    """
    body = call.body(NewGame)
    check_choice("theme", body.theme, THEMES)
    if body.group and body.solo:
        raise ApiError("bad_request", "group and solo must not both be true")
    if body.group and call.actor.private:
        raise ApiError("bad_request", "group: the app must have been opened from a group's board")
    options = RequestedOptions(body.level, body.mode, body.theme)
    return game_response(call, await call.run(games.start, options, in_group=body.group, solo=body.solo))


async def start_daily(call: Call) -> web.Response:
    """Start or resume today's daily puzzle. If a group's post opened the app, list the player there.

    A player who has guessed in yesterday's puzzle, and not finished it, resumes that one until it closes.
    """
    body: Json = {"game": serializers.game(await call.run(games.daily), call.language)}
    if (link := parse_post_link(call.launch.start_param)) is None:
        return json_response(body)
    try:
        member = await call.services.groups.member(call.launch, link.token)
    except ApiError:  # someone who is not known to be in the group plays unlisted
        advice = await advice_if_left_out(call)
        return json_response(body if advice is None else body | {"left_out": advice})
    if not link.joins:
        await call.services.runner.run(member, groups.play_once)
    elif await call.services.runner.run(member, groups.play, call.launch.digest):
        body["joined"] = {"title": member.chat.title or ""}
    return json_response(body)


async def advice_if_left_out(call: Call) -> str | None:
    """Return how to join the contest, if the app was opened from the post of a group that does not list the player."""
    link = parse_post_link(call.launch.start_param)
    is_left_out = link is not None and await call.run(contests.is_left_out, link.token)
    return to_plain_text(call.language.say("contest-left-out")) if is_left_out else None


async def accept_challenge(call: Call) -> web.Response:
    """Start or resume a friend's challenge.

    Like a rematch, it replaces an open solo game that has no guesses, and takes the player out of their room unless
    that is dormant. If they must finish another game first, it changes nothing.
    """
    return _challenge_response(call, await call.run(games.accept, call.code(), call.confirmed_race()))


async def rematch(call: Call) -> web.Response:
    """Start a rematch after a finished challenge. Either of its two players may request it."""
    return _challenge_response(call, await call.run(games.rematch, call.number("id"), call.confirmed_race()))


async def get_game(call: Call) -> web.Response:
    """Return a game."""
    return game_response(call, await call.run(views.game, call.number("id")))


async def submit_guess(call: Call) -> web.Response:
    """Admit a guess, and respond once it is committed. Its result arrives on the event stream."""
    key = call.request.headers.get("Idempotency-Key", "")
    if not _IDEMPOTENCY_KEY_PATTERN.fullmatch(key):
        raise ApiError(
            "bad_request", "Idempotency-Key must be 8 to 64 letters, digits, hyphens or underscores"
        )
    guess = guesses.AppGuess(call.actor, call.number("id"), key, call.body(Guess).symbols)
    arrived_at = time.monotonic()
    receipt = await call.services.runner.submit(guess)
    if not receipt.duplicate:
        call.services.stats.admitted += 1
        call.services.stats.admission.add(time.monotonic() - arrived_at)
    return json_response({"id": receipt.id, "number": receipt.number, "duplicate": receipt.duplicate}, 202)


async def take_hint(call: Call) -> web.Response:
    """Take the hint with a given number, unless the player already has it.

    The search for its position runs between two transactions, so that no row is locked meanwhile.
    """
    runner, game_id, number, position = call.services.runner, call.number("id"), call.number("number"), None
    if (search := await call.run(games.hint_search, game_id, number)) is not None:
        runner.charge(call.actor, [RateLimitKind.HINT])
        position = await runner.compute(search.run)
    return game_response(call, await call.run(games.hint, game_id, number, position))


async def save_notes(call: Call) -> web.Response:
    """Replace the player's notes. If the query lists symbols, replace only the notes about those.

    That lets two open apps keep each other's edits.
    """
    body, only = call.body(NewNotes), call.request.query.get("only")
    symbols = None if only is None else frozenset(only.split(","))
    await call.run(games.save_notes, call.number("id"), Notes(body.crossed_out, body.locked), symbols)
    return no_content()


async def give_up(call: Call) -> web.Response:
    """Give up a game, or vote to give up a shared one."""
    return game_response(call, await call.run(games.give_up, call.number("id")))


def game_response(call: Call, game: GameSnapshot) -> web.Response:
    """Return a JSON response that contains one game."""
    return json_response({"game": serializers.game(game, call.language)})


def _challenge_response(call: Call, entry: Entered) -> web.Response:
    game = entry.game and serializers.game(entry.game, call.language)
    return json_response({"game": game, "status": entry.status})
