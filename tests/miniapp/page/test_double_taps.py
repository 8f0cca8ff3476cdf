"""The second tap of a double tap does nothing, whatever the first has put under the finger. Quick input arrives.

The tests find the buttons of every screen and sheet, and set the timestamps of their touch events. If a new button
appears only in a certain situation, add a scene for it. In other files, the page sees a second between any two taps.
"""

from __future__ import annotations

import itertools
import re
from collections import deque
from collections.abc import Awaitable, Callable
from dataclasses import dataclass

import pytest
from playwright.async_api import TimeoutError as PlaywrightTimeout
from playwright.async_api import expect

from codemojex.miniapp.site import STATIC_DIR
from codemojex.testing.game import Game
from codemojex.testing.participants import Participant
from tests.miniapp.page.app import FAR, NEAR, SECRET, App
from tests.miniapp.page.dailies import TUESDAY_NOON, finishes_daily
from tests.miniapp.page.finger import Finger
from tests.miniapp.page.native import NativePhone
from tests.miniapp.raw import Api
from tests.support.wording import message_text

pytestmark = pytest.mark.game(secret=SECRET, at=TUESDAY_NOON)

# A second tap on one of these edits the draft again, which spends nothing.
DRAFT_CONTROLS = ("board: .key", "board: .slot", f"board: {message_text('app-erase')}")
DRAFT_EFFECTS = {"render", "web_app_trigger_haptic_feedback"}
# Any other write needs a guarded control.
HARMLESS_WRITES = re.compile(r"/(guesses|review|settings|reminder|share)$|^PUT api/friend-link$")


@dataclass(frozen=True)
class Start:
    """How a scene opens the app, and what the player types before the first tap."""

    screen: str
    link: str = "https://t.me/codemojex_bot?startapp"
    draft: str = ""
    version: str = "8.0"


class Cast:
    """New players for one performance of a scene. Each scene returns how Ada then opens the app."""

    def __init__(self, game: Game, api: Api, ada: Participant, bo: Participant, cy: Participant) -> None:
        self.game, self.api, self.ada, self.bo, self.cy = game, api, ada, bo, cy

    async def solo_game(self) -> Start:
        await self.ada.says("/new")
        await self.ada.guesses(FAR)
        return Start("board", draft="bcef")

    async def solo_ending(self) -> Start:
        await self.ada.says("/new", SECRET)
        return Start("ending", self._link(f"game_{self.ada.chat.played.id}"))

    async def old_client(self) -> Start:
        """The client cannot ask for permission to send messages."""
        return Start("ending", await finishes_daily(self.game, self.ada), version="6.1")

    async def invited_to_daily(self) -> Start:
        return Start("board", await finishes_daily(self.game, self.bo))

    async def daily_ending(self) -> Start:
        """Ada has a friend, and has opened the link of someone else."""
        token = (await finishes_daily(self.game, self.bo)).rpartition("_")[2]
        await finishes_daily(self.game, self.ada)
        await self.api.ok(self.ada, "POST", "api/friends", {"token": token})
        return Start("ending", await finishes_daily(self.game, self.cy))

    async def duel_ending(self) -> Start:
        await self.bo.says("/new", NEAR, SECRET)
        link = (await self.api.ok(self.bo, "POST", f"api/games/{self.bo.chat.played.id}/share"))["link"]
        await self.ada.says(link, SECRET)
        duel = self.ada.chat.played.id
        await self.bo.says(f"/rematch {duel}", SECRET)
        return Start("ending", self._link(f"game_{duel}"))

    async def lobby(self) -> Start:
        """A race has ended, and its other players have asked to be Ada's friends."""
        code = await self._race()
        await self.bo.says(SECRET)
        for other in (self.bo, self.cy):
            suggestions = (await self.api.ok(other, "GET", "api/friends"))["friends"]["suggestions"]
            (key,) = [each["key"] for each in suggestions if each["name"] == self.ada.name]
            await self.api.ok(other, "POST", "api/friends", {"key": key})
        return Start("room", self._link(f"r_{code}"))

    async def race_with_vote(self) -> Start:
        await self._race()
        await self.bo.says("/giveup")
        return Start("board")

    async def link_out_of_race(self) -> Start:
        """Ada has guessed in a race, and opens the link of another room."""
        code = (await self.api.ok(self.bo, "PUT", "api/room"))["room"]["code"]
        await self.ada.says("/invite", "/new", FAR)
        return Start("board", self._link(f"r_{code}"))

    async def group_game(self) -> Start:
        group = await self.game.group(f"Club of {self.ada.name}", self.ada.name, self.bo.name)
        await group[self.bo.name].says("/new")
        await group[self.bo.name].guesses(FAR)
        return Start("board", group.app_link)

    async def broken_link(self) -> Start:
        return Start("problem", self._link("c_ZZZZZZ"))

    async def _race(self) -> str:
        code = (await self.api.ok(self.ada, "PUT", "api/room"))["room"]["code"]
        for other in (self.bo, self.cy):
            await other.says(f"/join {code}")
        await self.ada.says("/new")
        for player in (self.ada, self.bo, self.cy):
            await player.says(FAR)
        return code

    @staticmethod
    def _link(payload: str) -> str:
        return f"https://t.me/codemojex_bot?startapp={payload}"


Scene = Callable[[Cast], Awaitable[Start]]
SCENES: list[Scene] = [each for name, each in vars(Cast).items() if not name.startswith("_")]


class Explorer:
    """Finds the controls of every screen and sheet that the scenes lead to, and double-taps each once.

    Args:
        is_answered: the response to the first tap arrives before the second tap.

    Attributes:
        effects: those of the first and of the second tap, by the control's name.
        guarded: the names of the controls that ignore taps just after they have appeared.
    """

    def __init__(
        self, game: Game, api: Api, phone: NativePhone, finger: Finger, gap_ms: int, is_answered: bool
    ) -> None:
        self.effects: dict[str, tuple[list[str], list[str]]] = {}
        self.guarded: set[str] = set()
        self._game, self._api, self._phone, self._finger = game, api, phone, finger
        self._gap_ms, self._is_answered = gap_ms, is_answered
        self._sheets: dict[str, str | None] = {}  # the sheet that each control has opened
        self._numbers = itertools.count()
        self._performance: tuple[Participant, Start] | None = None
        self._content_at_start: list[str] = []

    async def explore(self, scene: Scene) -> None:
        """Double-tap the scene's new controls. Open each sheet again, because its content depends on the scene."""
        self._performance = None
        await self._open(scene)
        paths = deque([name] for name in await self._controls())
        seen_sheets: set[str | None] = {None}
        while paths:
            *way, name = path = paths.popleft()
            if name in self.effects and self._sheets.get(name) in seen_sheets:
                continue
            await self._open(scene)
            for step in path if name in self.effects else way:
                await self._tap(await self._locate(step))
                await self._finger.rests()
            if name not in self.effects:
                await self._double_tap(name)
            sheet = await self._phone.page.evaluate("probe.sheet()")
            seen_sheets.add(sheet)
            if self._performance:
                self._sheets[name] = sheet
            # The scenes cover what a change on the server leads to, unless that is a question.
            if self._performance or sheet == "replace":
                paths.extend([*path, each] for each in await self._controls())

    async def _double_tap(self, name: str) -> None:
        point = await self._locate(name)
        if await self._phone.page.evaluate("(name) => 'guarded' in probe.controls().get(name).dataset", name):
            self.guarded.add(name)
        if not self._is_answered:
            await self._finger.holds_requests()
        first = await self._tap(point)
        if self._is_answered:
            await self._finger.rests()
        self.effects[name] = first, await self._tap(point, self._gap_ms)
        await self._finger.rests()

    async def _open(self, scene: Scene) -> None:
        """Return to the start of the scene. If closing a sheet is not enough, load the page again."""
        page = self._phone.page
        if self._performance is None:
            number = next(self._numbers)
            players = [await self._game.person(f"{name} {number}") for name in ("Ada", "Bo", "Cy")]
            self._performance = players[0], await scene(Cast(self._game, self._api, *players))
        else:
            await page.keyboard.press("Escape")
            if await self._content() == self._content_at_start:
                return
        ada, start = self._performance
        await page.evaluate("location.href === 'about:blank' || localStorage.clear()")
        await page.goto("about:blank")
        launch = self._game.telegram.mini_apps.from_link(ada.person, start.link)
        await self._phone.loads(launch, start.screen, start.version)
        await self._finger.rests()
        await page.keyboard.type(start.draft)
        self._content_at_start = await self._content()

    async def _content(self) -> list[str]:
        return await self._phone.page.evaluate(
            "[...probe.controls().keys(), document.querySelector('main').innerHTML]"
        )

    async def _tap(self, point: dict[str, float], gap_ms: int | None = None) -> list[str]:
        effects = await self._finger.taps(point, gap_ms)
        if any(each.startswith(("POST", "PUT", "DELETE")) for each in effects):
            self._performance = None  # the next control needs new players
        return effects

    async def _controls(self) -> list[str]:
        return await self._phone.page.evaluate("[...probe.controls().keys()]")

    async def _locate(self, name: str) -> dict[str, float]:
        try:
            point = await self._phone.page.wait_for_function("(name) => probe.locate(name)", arg=name)
        except PlaywrightTimeout:
            pytest.fail(f"Cannot reach {name!r} among {await self._controls()}")
        return await point.json_value()


@pytest.fixture
async def phone(phones) -> NativePhone:
    return await phones.native(paced=False)


@pytest.fixture
async def finger(phone) -> Finger:
    return await Finger.on(phone.page)


async def opens_solo_game(game: Game, phone: NativePhone) -> App:
    ada = await game.person("Ada")
    await ada.says("/new")
    return await phone.loads(
        game.telegram.mini_apps.from_link(
            ada.person, f"https://t.me/codemojex_bot?startapp=game_{ada.chat.played.id}"
        )
    )


def all_sheets() -> set[str]:
    types = re.findall(r"@typedef \{(.+)\} \w*Sheet ", (STATIC_DIR / "state.js").read_text("utf-8"))
    return set(re.findall(r'"(.+?)"', " ".join(types)))


@pytest.mark.timeout(1200)
@pytest.mark.parametrize(
    ("gap_ms", "is_answered"), [(80, False), (250, True)], ids=["before the response", "after the response"]
)
async def test_a_double_tap_on_any_button_acts_once(game, api, phone, finger, gap_ms, is_answered):
    phone.expected += ["status of 404", "status of 409"]  # from `broken_link` and `link_out_of_race`
    explorer = Explorer(game, api, phone, finger, gap_ms, is_answered)

    for scene in SCENES:
        await explorer.explore(scene)

    print(f"Double-tapped {len(explorer.effects)} controls:", *explorer.effects, sep="\n")
    assert {
        name: second
        for name, (_, second) in explorer.effects.items()
        if set(second) - (DRAFT_EFFECTS if name in DRAFT_CONTROLS else set())
    } == {}
    assert {
        name: effect
        for name, (first, _) in explorer.effects.items()
        for effect in first
        if effect.startswith(("POST", "PUT", "DELETE"))
        and not (name in explorer.guarded or HARMLESS_WRITES.search(effect))
    } == {}
    places = {name.partition(":")[0] for name in explorer.effects}
    assert places == all_sheets() | {"board", "ending", "room", "problem"}
    first_effects = " ".join(effect for first, _ in explorer.effects.values() for effect in first)
    assert all(each in first_effects for each in ("/guesses", "/hints/", "/give-up", "DELETE api/room"))


async def test_quick_taps_on_the_board_and_keys_typed_at_once_all_arrive(game, phone, finger):
    app = await opens_solo_game(game, phone)
    erase = app.button(message_text("app-erase"))

    await finger.taps(app.key("🍎"))
    for symbol in "🍌🍌🍇🍓🍒":  # the second 🍌 takes the first one out
        await finger.taps(app.key(symbol), 80)
    await app.has_draft("🍎🍇🍓🍒")
    for control in (erase, erase, app.slots.first, app.slots.first):
        await finger.taps(control, 80)
    await app.has_draft(".🍇..")

    # These two taps are 20 px apart, on either side of the edge between two keys.
    box = await app.key("🍌").bounding_box()
    for offset in (-14, 6):
        await finger.taps({"x": box["x"] + offset, "y": box["y"] + box["height"] / 2}, 80)
    await app.has_draft("🍎🍇🍌.")

    await finger.taps(app.button(message_text("app-menu")), 80)
    await finger.taps(app.button(message_text("app-close")), 80)
    await phone.page.keyboard.press("f")
    await finger.taps(app.submit, 80)
    await expect(app.results).to_contain_text(["🍎🍇🍌🍍"])


async def test_a_tap_in_the_same_place_confirms_after_a_short_pause(game, phone, finger):
    app = await opens_solo_game(game, phone)
    box = await app.button(message_text("app-hint")).bounding_box()
    hint = {"x": box["x"] + box["width"] / 2, "y": box["y"] + box["height"] / 2}

    await finger.taps(hint)
    assert await finger.taps({"x": hint["x"] + 20, "y": hint["y"] - 10}, 250) == []  # fingers are not exact
    assert f"PUT api/games/{game.games[0].id}/hints/1" in await finger.taps(hint, 400)


async def test_the_back_button_outlasts_a_double_tap_because_close_takes_its_place(game, phones):
    phone = await phones.native()
    await phone.page.clock.install(time=TUESDAY_NOON)
    app = await opens_solo_game(game, phone)
    await app.taps(*map(message_text, ("app-menu", "app-give-up")))
    await phone.page.clock.pause_at(TUESDAY_NOON.replace(hour=13))
    await phone.page.evaluate("fromApp.length = 0")

    await phone.sends("back_button_pressed")
    await expect(app.sheet).to_be_hidden()
    await phone.page.clock.run_for(250)
    assert await phone.requests() == []
    await phone.sends("back_button_pressed")
    await phone.page.clock.run_for(1000)

    assert await phone.requests() == ["setup_back_button"]
    await phone.received("setup_back_button", is_visible=False)
    assert game.games[0].open
