"""The Mini App's HTTP API: routes, statuses, errors, events, and the fields of requests and responses.

The requests are spelled out here instead of using `codemojex.testing`'s client, which changes with the server.
"""

import contextlib
import itertools
import json
from datetime import UTC, datetime

import aiohttp

from . import internals, running
from .buttons import NEAR_MISS, SECRET
from .shapes import shape

ENUMS = {
    *("reason", "status", "kind", "state", "turn", "mode", "modes", "reveals", "duplicate", "enabled"),
    *("period", "progress", "days"),
}
# The options of the `game` fixture. The daily puzzle depends on the date, and ends at midnight.
SETUP = {"miniapp": True, "at": datetime(2026, 6, 1, 12, tzinfo=UTC)}
_keys = itertools.count()


class Client:
    """One launch of the app. It adds a description of each exchange to ``lines``."""

    def __init__(self, game, http, lines, player, link=None):
        link = link or f"https://t.me/{game.telegram.world.bot.username}?startapp"
        launch = game.telegram.mini_apps.from_link(player.person, link, player.chat.group)
        self._headers = {"Authorization": f"tma {launch.init_data}"}
        self._game, self._http, self._lines = game, http, lines

    async def send(self, route, situation="", body=None, *, headers=None, data=None, **segments):
        """Send a request like ``GET api/games/{id}``, wait for its effects, and return the response's JSON."""
        method, path = route.format(**segments).split(" ")
        url, headers = self._game.miniapps.url + path, self._headers | (headers or {})
        async with self._http.request(method, url, json=body, data=data, headers=headers) as response:
            answer = await self._record(route, situation, response)
        if response.ok:
            self._lines += shape(f"{route} accepts ", body)
        await self._game.rest()
        return answer

    async def start(self, route, situation="", body=None, **segments):
        """Send a request that returns a game, and return the game's id."""
        answer = await self.send(route, situation, body, **segments)
        assert "game" in answer, f"{route} returned {answer}"
        return answer["game"]["id"]

    async def guess(self, id, symbols, situation="", key=None):
        headers = {"Idempotency-Key": key or f"probe-{next(_keys):08}"}
        body = {"symbols": list(symbols)}
        await self.send("POST api/games/{id}/guesses", situation, body, headers=headers, id=id)

    async def look(self, id):
        """Read a game in each of the three ways."""
        await self.send("GET api/games/{id}", id=id)
        await self.send("GET api/session")
        async with self.stream(id) as until:
            await until("game", "room")

    @contextlib.asynccontextmanager
    async def stream(self, id):
        """Open the event stream, and yield a function that reads until it has seen the named events."""
        url = f"{self._game.miniapps.url}api/events?game={id}"
        async with self._http.get(url, headers=self._headers) as response:
            assert response.ok, f"GET api/events returned {response.status}"
            self._lines.append(f"GET api/events: {response.status} {response.content_type}")

            async def until(*names):
                missing = set(names)
                while missing:
                    block = (await response.content.readuntil(b"\n\n")).decode()
                    assert block, f"the stream ended without {missing}"
                    name, data = _parse_event(block)
                    if name in missing:
                        missing.remove(name)
                        self._lines.append(f"event {name}")
                        self._lines += shape(f"event {name} ", json.loads(data), enums=ENUMS)

            yield until

    async def poll(self, id, cursor, situation):
        """Send a long poll, and return the next cursor."""
        url, route = f"{self._game.miniapps.url}api/events", f"GET api/events?after={{cursor}} ({situation})"
        async with self._http.get(
            url, params={"game": id, "after": cursor}, headers=self._headers
        ) as response:
            events = dict(map(_parse_event, (await response.text()).split("\n\n")))
        self._lines.append(f"{route}: {response.status} {response.content_type}")
        for name in filter(None, events):
            self._lines += shape(f"{route} sends ", {name: json.loads(events[name])}, enums=ENUMS)
        return json.loads(events["cursor"])

    async def _record(self, route, situation, response):
        body = await response.read()
        answer = json.loads(body) if body and response.content_type == "application/json" else None
        name = f"{route} ({situation})" if situation else route
        if not response.ok:
            self._lines.append(f"{name}: {response.status} {answer['error']['reason']}")
            self._lines += shape("error ", answer)
            for header in ("Allow", "Retry-After", "WWW-Authenticate"):
                if header in response.headers:
                    self._lines.append(f"{name} has the header {header}")
        elif "api/" not in route:
            self._lines.append(f"{name}: {response.status} {response.content_type}")
        elif answer != {"review": None}:  # that one is sent only if the coach is slow
            self._lines.append(f"{name}: {response.status}")
            self._lines += shape(f"{route} returns ", answer, enums=ENUMS)
        return answer


def _parse_event(block):
    """Return the name and data of a server-sent event. A ping has neither."""
    fields = dict(line.partition(":")[::2] for line in block.splitlines())
    return fields.get("event", "").strip(), fields.get("data")


async def describe(game):
    """Play every kind of game through the API. ``game`` must have the options `SETUP`."""
    lines = [f"route {route}" for route in internals.miniapp_routes()]
    lines += [f"error {reason}: {status}" for reason, status in internals.miniapp_error_statuses().items()]
    async with aiohttp.ClientSession(timeout=aiohttp.ClientTimeout(total=60)) as http:

        def launch(player, link=None):
            return Client(game, http, lines, player, link)

        ada, bo = await game.person("Ada"), await game.person("Bo")
        link = await _solo(launch(ada))
        duel = await _duel(launch(ada), launch(bo, link))
        await _room(launch, ada, bo)
        await _daily(game, launch(ada))
        await _friends(launch, ada, bo, duel)
        await _settings_and_leaderboards(launch(ada))
        await _group(game, launch)
        await _faulty_requests(launch(ada))
        await _forgotten(launch(bo), bo)
    return lines + await running.monitoring(game, 'route="GET api/events"')


async def _solo(app):
    await app.send("GET api/session", "a new player")
    id = await app.start("POST api/games", "", {"level": "normal", "mode": "pegs"})
    await app.guess(id, NEAR_MISS, key="repeated-key")
    await app.guess(id, NEAR_MISS, "sent again", key="repeated-key")
    await app.guess(id, SECRET, "a used key", key="repeated-key")
    invalid = {
        "tried": NEAR_MISS,
        "empty": "",
        "short": "🍎",
        "repeats": "🍎" * 6,
        "foreign": "🚗" + SECRET[1:],
    }
    for situation, symbols in invalid.items():
        await app.guess(id, symbols, situation)
    await app.send("PUT api/games/{id}/hints/{number}", id=id, number=1)
    notes = {"crossed_out": ["🍌"], "locked": ["🍎", *[None] * 5]}
    await app.send("PUT api/games/{id}/notes", "", notes, id=id)
    await app.send("PUT api/games/{id}/notes", "foreign", notes | {"crossed_out": ["🚗"]}, id=id)
    await app.send("POST api/games/{id}/review", "an open game", id=id)
    await app.look(id)
    cursor = await app.poll(id, "", "the first poll")
    await app.guess(id, SECRET)
    await app.poll(id, cursor, "a change")
    await app.look(id)
    await app.guess(id, SECRET[::-1], "a closed game")
    while await app.send("POST api/games/{id}/review", id=id) == {"review": None}:
        pass
    await app.send("GET api/stats")
    shared = await app.send("POST api/games/{id}/share", id=id)

    classic = await app.start("POST api/games", "", {"mode": "classic"})
    await app.guess(classic, NEAR_MISS)
    await app.look(classic)
    await app.send("POST api/games/{id}/give-up", id=classic)
    return shared["link"]


async def _duel(ada, bo):
    code = (await bo.send("GET api/session"))["launch"]["code"]
    id = await bo.start("POST api/challenges/{code}", code=code)
    await bo.send("POST api/challenges/{code}", "sent again", code=code)
    await bo.send("POST api/challenges/{code}", "unknown", code="AAAAAAAA")
    await ada.send("GET api/games/{id}", "another player's", id=id)
    await bo.guess(id, SECRET)
    await bo.look(id)
    rematch = await bo.start("POST api/games/{id}/rematch", id=id)
    await bo.guess(rematch, SECRET)
    await bo.send("GET api/session")
    [rival] = (await ada.send("GET api/session"))["rivals"]
    await ada.guess(await ada.start("POST api/games/{id}/rematch", "waiting", id=rival["game_id"]), SECRET)
    return id


async def _room(launch, host, guest):
    ada = launch(host)
    room = (await ada.send("PUT api/room"))["room"]
    bo = launch(guest, room["link"])
    await bo.send("GET api/session")
    await bo.send("POST api/rooms/{code}/members", "unknown", code="AAAAAA")
    await bo.send("POST api/rooms/{code}/members", code=room["code"])
    id = await ada.start("POST api/room/games", "", {"level": "normal"})
    await ada.guess(id, NEAR_MISS)
    await bo.guess(id, NEAR_MISS)
    await ada.send("POST api/games/{id}/give-up", "a vote", id=id)
    await bo.look(id)
    await bo.guess(id, SECRET)
    await ada.look(id)
    solo = await ada.start("POST api/games", "solo in a room", {"solo": True, "theme": "animals"})
    await ada.send("POST api/games/{id}/give-up", id=solo)
    await ada.send("DELETE api/room")
    await bo.send("DELETE api/room")


async def _daily(game, app):
    id = await app.start("POST api/daily")
    await app.send("GET api/session")
    await app.guess(id, next(each.secret for each in game.games if each.id == id))
    await app.send("POST api/daily", "finished")
    await app.look(id)
    await app.send("PUT api/reminder", "", {"enabled": True, "time_zone": "Europe/Berlin"})
    await app.send("PUT api/reminder", "off", {"enabled": False})
    await app.send("PUT api/reminder", "unknown zone", {"enabled": True, "time_zone": "Nowhere/Land"})


async def _friends(launch, finisher, rival, duel):
    """Become friends in each of the three ways. Only ``finisher`` has played today's daily."""
    ada = launch(finisher)
    await ada.send("PUT api/friend-link")
    link = (await ada.send("POST api/friend-link"))["link"]
    bo = launch(rival, link)
    token = (await bo.send("GET api/session"))["launch"]["code"]
    await bo.send("GET api/friends")
    await bo.send("POST api/friends", "a rival", {"game_id": duel})
    [request] = (await ada.send("GET api/friends"))["friends"]["received"]
    await ada.send("POST api/friends", "a request", {"key": request["key"]})
    await ada.send("DELETE api/friends/{code}", code=request["key"])
    await bo.send("GET api/friend-links/{code}", code=token)
    await bo.send("GET api/friend-links/{code}", "unknown", code="A" * 12)
    await bo.send("POST api/friends", "a link", {"token": token})
    await bo.send("POST api/friends", "unknown link", {"token": "A" * 12})
    await bo.send("POST api/friends", "no field", {})


async def _settings_and_leaderboards(app):
    await app.send("GET api/settings")
    await app.send("PUT api/settings", "", {"language": "auto", "named": True})
    await app.send("PUT api/settings", "unknown language", {"language": "xx"})
    await app.send("PUT api/reminder", "a time", {"enabled": True, "time": "20:00"})
    await app.send("PUT api/reminder", "the usual time", {"enabled": True, "time": "usual"})
    await app.send("GET api/stats")
    await app.send("GET api/leaderboard")
    for period in ("today", "week", "month", "last", "all", "unknown"):
        await app.send("GET api/leaderboard?period={period}", period, period=period)
    for payload in ("new", "daily", "game_1", "rematch_1"):
        await app.send("GET api/session?start={payload}", payload, payload=payload)


async def _group(game, launch):
    group = await game.group("Fruit", "Cy", admins=["Di"])
    await group.di.says("/new", NEAR_MISS)
    link = group.app_link
    await launch(await game.person("Ed"), link).send("GET api/session", "not in the group")
    cy = launch(group.cy, link)
    id = await cy.start("POST api/games", "in a group", {"group": True})
    await cy.guess(id, SECRET[::-1])
    await cy.look(id)
    await cy.guess(id, SECRET)
    await cy.look(id)

    group.group.hide_members()
    await launch(await game.person("Flo"), link).send("GET api/session", "not seen in the group")


async def _faulty_requests(app):
    await app.send("GET ", "the page")
    await app.send("GET texts/en.json")
    await app.send("GET api/unknown")
    await app.send("DELETE api/session")
    await app.send("GET api/games/{id}", "unknown", id=999_999)
    await app.send("GET api/session", "no initData", headers={"Authorization": ""})
    await app.send("GET api/session", "unsigned initData", headers={"Authorization": "tma user=1"})
    await app.send("POST api/games", "unknown field", {"unknown": 1})
    await app.send("POST api/games", "not JSON", data="text")
    await app.send("POST api/games", "too large", {"level": "x" * 100_000})


async def _forgotten(app, player):
    id = await app.start("POST api/games")
    async with app.stream(id) as until:
        await until("game", "room")
        await player.says("/privacy forget yes")
        await until("error")
