"""Three people play the daily for eight days by pressing main buttons. Two arrive by a link and never press Start."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from codemojex.local.telegram import EventKind
from tests.flows.dailies import wrong_guesses
from tests.flows.friends import STOP, reports_of
from tests.support.wording import has_message

FIRST_DAY = datetime(2026, 12, 1, tzinfo=UTC)
DAYS = 8
# The guesses that each player needs on each day. Everybody wins sometimes, and day 5 is a tie.
GUESSES = {"Ada": (7, 3, 6, 4, 5, 8, 2, 6), "Bo": (5, 6, 4, 7, 5, 3, 6, 7), "Cy": (6, 4, 5, 3, 5, 9, 4, 2)}
FRIENDS = {"Ada": ("Bo", "Cy"), "Bo": ("Ada",), "Cy": ("Ada",)}

pytestmark = pytest.mark.game(at=FIRST_DAY + timedelta(hours=12), secret=None, usual="", miniapp=True)


@dataclass
class Visitor:
    """A person who does what the Mini App's page does when its main button is pressed."""

    game: Any
    person: Any
    app: Any = None
    ending_leaders: frozenset[str] = frozenset()

    async def opens(self, link: str | None = None) -> None:
        self.app = await self.person.open_app(link)
        if link is None and self.app.session["daily"]["opens_first"]:
            await self.app.daily()

    async def presses_play(self) -> None:
        """Press the first button of the newest message."""
        button = self.person.chat.messages[-1].raw["reply_markup"]["inline_keyboard"][0][0]
        payload = button["web_app"]["url"].partition("start=")[2]
        await self.opens(f"https://t.me/{self.game.telegram.world.bot.username}?startapp={payload}")

    async def cracks(self, day: int) -> None:
        played = self.app.played
        assert played.day == (FIRST_DAY + timedelta(days=day)).date().isoformat()
        await self.app.guess(*wrong_guesses(played, GUESSES[self.person.name][day] - 1), played.secret)

    async def sees_if_they_won(self, link: str) -> None:
        await self.person.person.allow_messages()
        await self.app.client.call("POST", "api/friends", {"token": link.rpartition("_")[2]})

    async def shares_and_leaves(self) -> str:
        results = (await self.app.client.call("GET", "api/friends"))["friends"]["results"]
        self.ending_leaders = frozenset(row["name"] or self.person.name for row in results if row["leading"])
        link = (await self.app.share())["link"]
        await self.app.close()
        await self.game.sweep()
        return str(link)

    def known_leaders(self, since: datetime) -> frozenset[str]:
        """Return who won according to the last thing that they saw: the message about friends, or their ending."""
        news = [event for event in self.person.chat.events if event.at > since and is_report(event)]
        lines = [line for line in news[-1].text.splitlines() if line.startswith("👥")] if news else []
        entries = [entry.split() for line in lines for entry in line.partition(": ")[2].split(" · ")]
        if not any(name == "You" for name, *_ in entries):  # the message was sent before they played
            return self.ending_leaders
        return frozenset(
            self.person.name if name == "You" else name for name, *rest in entries if "👑" in rest
        )


def is_report(event) -> bool:
    return event.kind in (EventKind.MESSAGE, EventKind.EDITED) and bool(event.message.callback_data(STOP))


async def wait_until(game, day: int, hour: int, minute: int = 0) -> None:
    target = FIRST_DAY + timedelta(days=day, hours=hour, minutes=minute)
    await game.pass_time(seconds=(target - game.clock()).total_seconds())


async def first_day(game, ada: Visitor, *friends: Visitor) -> None:
    await ada.person.starts()
    await ada.presses_play()
    await ada.app.new_game()
    await ada.app.guess(ada.app.secret)
    await ada.app.daily()
    await ada.cracks(0)
    await ada.app.client.call("PUT", "api/reminder", {"enabled": True, "time": "usual"})
    link = await ada.shares_and_leaves()
    await ada.person.says("/new")  # she abandons this game after one guess
    await ada.person.guesses(*wrong_guesses(ada.person.chat.played, 1))
    assert "?startapp=" in link
    for friend in friends:
        await game.pass_time(hours=2)
        await friend.opens(link)
        await friend.cracks(0)
        await friend.sees_if_they_won(link)
        await friend.shares_and_leaves()


async def later_day(game, day: int, ada: Visitor, bo: Visitor, cy: Visitor) -> None:
    """Ada answers her reminder, and Cy plays only when he is called. Bo opens the app by himself, early or late."""

    async def bo_plays(hour: int) -> None:
        await wait_until(game, day, hour)
        await bo.opens()
        await bo.cracks(day)
        await bo.shares_and_leaves()

    if day % 2:
        await bo_plays(9)
    await wait_until(game, day, 12, 59)
    assert not has_message(ada.person.last, "reminder")
    await wait_until(game, day, 13)
    assert has_message(ada.person.last, "reminder")
    await wait_until(game, day, 13, 5)
    await (ada.presses_play() if day % 2 else ada.opens())
    await ada.cracks(day)
    await ada.shares_and_leaves()

    assert has_message(cy.person.last, "report-your-turn")
    await wait_until(game, day, 15)
    await cy.presses_play()
    await cy.cracks(day)
    await cy.shares_and_leaves()
    if not day % 2:
        await bo_plays(20)


@pytest.mark.thorough
async def test_three_people_come_back_for_eight_days(game):
    visitors = {name: Visitor(game, await game.person(name)) for name in GUESSES}

    for day in range(DAYS):
        await (later_day(game, day, *visitors.values()) if day else first_day(game, *visitors.values()))
        for name, visitor in visitors.items():
            scores = {each: GUESSES[each][day] for each in (name, *FRIENDS[name])}
            winners = {each for each, score in scores.items() if score == min(scores.values())}
            assert visitor.known_leaders(FIRST_DAY + timedelta(days=day)) == winners, f"{name}, day {day + 1}"

    for name, visitor in visitors.items():
        notifications = Counter(message.raw["date"] // 86_400 for message in reports_of(visitor.person))
        assert list(notifications.values()) == [1] * (DAYS if name == "Ada" else DAYS - 1)
        assert not any(has_message(text, "report-last") for text in visitor.person.chat.texts)
        await visitor.opens()
        assert visitor.app.session["daily"]["streak"] == DAYS
    assert not any(visitors[name].person.saw("Tap Play and learn") for name in ("Bo", "Cy"))
