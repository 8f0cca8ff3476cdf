"""Random play in chat and app shows a player only what others have agreed to show them."""

from __future__ import annotations

import json
import random
import re
from collections import Counter
from contextlib import suppress

import pytest

from codemojex.play.people import access
from codemojex.play.people.pseudonyms import hash_id
from codemojex.testing.leaks import LeakScan
from codemojex.testing.miniapp import ApiError
from tests.flows.dailies import TUESDAY_NOON, todays_daily
from tests.flows.friends import link_of, payload_in
from tests.flows.steps import change_gate
from tests.support.wording import has_message, message_text, saw_message

pytestmark = pytest.mark.thorough

STEPS, SEED = 120, 1
NAMES = ("Ada", "Boris", "Cyril", "Dina", "Edith", "Farid")
ROOM_MEMBERS = set(NAMES[:3])  # they are suggested to each other, so they can ask without a link
_NAME = re.compile("|".join(NAMES))
# The messages that name a player without saying anything about their games.
_MESSAGES_ABOUT_ONE = ("friend-offer", "friend-requested", "friend-removed")
_MESSAGES_ABOUT_SEVERAL = ("friends-received", "friends-sent")


class Consent:
    """The model: who has agreed to compare with whom."""

    def __init__(self):
        self.agreements, self.removals, self.banned_names, self.link_owners = set(), set(), set(), {}

    def agree(self, name, other):
        self.agreements.add((name, other))
        self.removals.discard((name, other))

    def accept_link(self, name, token):
        if sender := self.sender_of(token, name):
            self.agree(name, sender)
            if (sender, name) not in self.removals:
                self.agree(sender, name)

    def remove(self, name, other):
        if (other, name) in self.agreements:
            self.removals.add((name, other))
        self.agreements -= {(name, other), (other, name)}

    def revoke_links(self, name):
        self.link_owners = {token: owner for token, owner in self.link_owners.items() if owner != name}

    def forget(self, name):
        self.revoke_links(name)
        self.agreements = {pair for pair in self.agreements if name not in pair}
        self.removals = {pair for pair in self.removals if name not in pair}

    def sender_of(self, token, visitor):
        sender = self.link_owners.get(token)
        return None if sender == visitor or sender in self.banned_names else sender

    def lists_of(self, name):
        """Return a player's friends, received requests and sent requests."""
        outgoing = {other for one, other in self.agreements if one == name} - self.banned_names
        incoming = {one for one, other in self.agreements if other == name} - self.banned_names
        return outgoing & incoming, incoming - outgoing, outgoing - incoming


class FriendlyPlayers:
    """Takes random actions, applies them to the model, and compares all output with the model."""

    def __init__(self, game, rng):
        self.game, self.rng, self.consent, self.counts = game, rng, Consent(), Counter()
        self.players, self.tokens = {}, []
        self._request_count = self._response_count = 0

    async def set_up(self):
        for name in NAMES:
            self.players[name] = await self.game.person(name)
            await self.register(self.players[name])
        owner, *guests = (self.players[name] for name in sorted(ROOM_MEMBERS))
        await owner.says("/invite")
        room_link = payload_in(owner.last)
        for guest in guests:
            await guest.starts(room_link)
        await self.shares(owner)
        self._request_count = self.game.telegram.requests_seen
        self._response_count = len(self.game.miniapps.received)

    async def register(self, player):
        await player.says("/start", "/daily zone UTC", "/daily remind 18:00")

    async def step(self):
        weights = {
            self.shares: 3, self.opens_link: 2, self.accepts_link: 6, self.adds: 5, self.removes: 4, self.looks: 4,
            self.replaces_link: 1, self.plays: 8, self.is_banned: 1, self.is_forgotten: 1, self.waits: 2,
        }  # fmt: skip
        [action] = self.rng.choices(list(weights), list(weights.values()))
        player = self.players[self.rng.choice(sorted(ROOM_MEMBERS) if action == self.adds else NAMES)]
        if player.name in self.consent.banned_names:
            action = self.is_unbanned
        self.counts[action.__name__] += 1
        self.check(player.name, await action(player))

    # Each action returns the name of the other player that it concerns, if any.

    async def shares(self, player):
        if self.rng.random() < 0.5:
            self.add_link(player, await link_of(player))
        else:
            self.add_link(player, (await self.call(player, "PUT", "api/friend-link"))["link"])

    async def replaces_link(self, player):
        response = await self.chat_or_app(player, "/friends invite new", "POST", "api/friend-link")
        self.consent.revoke_links(player.name)
        self.add_link(player, response["link"] if response else payload_in(player.last))

    async def opens_link(self, player):
        token = self.rng.choice(self.tokens)
        await self.chat_or_app(player, f"/start daily_{token}", "GET", f"api/friend-links/{token}")
        return self.consent.sender_of(token, player.name)

    async def accepts_link(self, player):
        token = self.rng.choice(self.tokens)
        await self.chat_or_app(player, f"/friends accept {token}", "POST", "api/friends", {"token": token})
        self.consent.accept_link(player.name, token)
        return self.consent.sender_of(token, player.name)

    async def adds(self, player):
        if other := await self.pick("adds", player, "received", "suggestions"):
            key = other["key"]
            await self.chat_or_app(player, f"/friends add {key}", "POST", "api/friends", {"key": key})
            self.consent.agree(player.name, other["name"])

    async def removes(self, player):
        if other := await self.pick("removes", player, "results", "received", "sent"):
            key = other["key"]
            await self.chat_or_app(player, f"/friends remove {key}", "DELETE", f"api/friends/{key}")
            self.consent.remove(player.name, other["name"])
        return other and other["name"]

    async def looks(self, player):
        await player.says(self.rng.choice(["/friends", "/friends edit", "/daily", "/share"]))

    async def plays(self, player):
        is_in_chat = await self.chat_or_app(player, "/daily", "POST", "api/daily") is None
        daily = todays_daily(self.game)
        if self.rng.random() < 0.3:
            await player.says("/hint")
        guesses = ["".join(self.rng.sample(daily.keyboard, len(daily.secret)))]
        for guess in guesses + [daily.secret] * (self.rng.random() < 0.6):
            if is_in_chat:
                await player.guesses(guess)
            else:
                with suppress(ApiError):  # the player may have finished
                    await self.client(player).guess(daily.id, guess)
                await self.game.rest()

    async def is_banned(self, player):
        await change_gate(self.game, lambda tx, now: access.ban(tx, player.id, self.mark(player), now))
        self.consent.banned_names.add(player.name)

    async def is_unbanned(self, player):
        await change_gate(self.game, lambda tx, _: access.unban(tx, player.id, self.mark(player)))
        self.consent.banned_names.remove(player.name)

    async def is_forgotten(self, player):
        await player.says("/privacy forget yes")
        self.consent.forget(player.name)
        await self.register(player)

    async def waits(self, _):
        await self.game.pass_time(hours=6, minutes=1)

    def check(self, actor, subject=None):
        """Check everything that was sent since the last check."""
        telegram, received = self.game.telegram, self.game.miniapps.received
        new_count, self._request_count = telegram.requests_seen - self._request_count, telegram.requests_seen
        for request in telegram.requests[-new_count:] if new_count else []:
            if request.chat_id is not None:
                name, output = self.game.name_of(request.chat_id), str(dict(request.params))
                self.check_names(name, output, subject if name == actor else None)
                self.check_message(name, re.sub("</?b>", "", request.params.get("text", "")))
        for each in received[self._response_count :]:
            self.check_names(actor, each.response.body.decode(), subject)
            if view := json.loads(each.response.body).get("friends"):
                self.check_view(actor, view)
        self._response_count = len(received)

    def check_names(self, name, output, subject):
        """Nobody learns another's id, or the name of a stranger such as a friend's friend."""
        known_names = {name, subject}.union(*self.consent.lists_of(name))
        known_names |= ROOM_MEMBERS if name in ROOM_MEMBERS else set()
        assert set(_NAME.findall(output)) <= known_names, f"{name} saw a stranger's name in {output}"
        for other in self.players.values():
            assert other.name == name or str(other.id) not in output, f"{name} saw an id in {output}"

    def check_message(self, name, text):
        """A message names a player who is not a friend only to offer, request or confirm something."""
        others = set(NAMES) - {name} - self.consent.lists_of(name)[0]
        for other in others:
            for key in _MESSAGES_ABOUT_ONE:
                text = text.replace(message_text(key, name=other), "")
        for line in text.splitlines():
            if others & set(_NAME.findall(line)):
                is_request = any(has_message(line, key) for key in _MESSAGES_ABOUT_SEVERAL)
                assert is_request, f"{name} saw a result without consent: {line}"

    def check_view(self, name, view):
        friend_rows = [row for row in view["results"] if not row["you"]]
        lists = tuple({row["name"] for row in rows} for rows in (friend_rows, view["received"], view["sent"]))
        assert lists == self.consent.lists_of(name), f"{name}'s lists differ from the model"
        assert all(
            set(row) == {"key", "name"} for key in ("received", "sent", "suggestions") for row in view[key]
        )

    async def pick(self, purpose, player, *list_names):
        """Return a random entry of the player's lists in the app, if there is any."""
        view = (await self.call(player, "GET", "api/friends"))["friends"]
        self.check(player.name)
        entries = [(name, row) for name in list_names for row in view[name] if row["key"]]
        if not entries:
            return None
        list_name, row = self.rng.choice(entries)
        self.counts[f"{purpose} from {list_name}"] += 1
        return row

    async def chat_or_app(self, player, command, *request):
        """Send the command, or make the request and return its response."""
        return await (player.says(command) if self.rng.random() < 0.5 else self.call(player, *request))

    async def call(self, player, *request):
        response = await self.client(player).call(*request)
        await self.game.rest()
        return response

    def client(self, player):
        telegram = self.game.telegram
        link = f"https://t.me/{telegram.world.bot.username}?startapp"
        return self.game.miniapps.client(
            player.id, telegram.mini_apps.from_link(player.person, link, None).init_data
        )

    def add_link(self, player, link):
        token = link.rpartition("daily_")[2]
        self.tokens.append(token)
        self.consent.link_owners[token] = player.name

    def mark(self, player):
        return hash_id(player.id, self.game.app.settings.token().encode())


@pytest.mark.game(at=TUESDAY_NOON, secret=None, dice=5, miniapp=True)
async def test_random_play_shows_results_only_to_friends_and_guesses_to_nobody(game):
    scan, players = LeakScan(game), FriendlyPlayers(game, random.Random(SEED))
    await players.set_up()

    for step in range(STEPS):
        await players.step()
        if step % 10 == 9:
            assert await scan.look() == []

    for _ in range(5):  # until the next day's reminders have been sent
        players.check(None, await players.waits(None))
    for name, player in players.players.items():  # the days won now include yesterday
        await player.says("/friends")
        players.check(name)

    assert await scan.look() == []
    assert players.counts.keys() >= {
        *("opens_link", "replaces_link", "is_unbanned", "is_forgotten"),
        *("adds from suggestions", "adds from received", "removes from received", "removes from results"),
    }
    for key in (
        "friends-today",
        "friends-week",
        "reminder-friend-cracked",
        "reminder-friend-won",
        "friend-requested",
    ):
        assert any(saw_message(player, key) for player in players.players.values()), key
