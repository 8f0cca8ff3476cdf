"""Screenshots of the main moments of the game on a phone, for reviewing the design; see `picture`."""

from __future__ import annotations

import base64
import re
from dataclasses import dataclass, field
from itertools import permutations, product
from pathlib import Path

from playwright.async_api import Browser, expect

from codemojex.game.scoring import score
from codemojex.texts.marks import EXACT, MISPLACED
from tests.local.web.tab import PHONE, Scheme, Tab, Windows

SECRET = "🍌🍎🍇🍓"
_WIDTH = PHONE[0]
_HEIGHTS = (844, 508)  # the second is what remains with the phone's keyboard open
_SCHEMES: tuple[Scheme, ...] = ("light", "dark")
_PER_SHEET = 5
_SETTLE_MS = 400


@dataclass
class Album:
    """Takes each scene in every size and colour scheme."""

    folder: Path
    scenes: list[str] = field(default_factory=list)

    async def take(self, scene: str, tab: Tab) -> None:
        self.scenes.append(scene)
        await tab.page.wait_for_timeout(_SETTLE_MS)
        await tab.page.evaluate(
            "document.activeElement.blur(); document.querySelector('#toast').hidden = true"
        )
        await tab.page.mouse.move(0, 0)
        for height, scheme in product(_HEIGHTS, _SCHEMES):
            await tab.page.set_viewport_size({"width": _WIDTH, "height": height})
            await tab.page.emulate_media(color_scheme=scheme)
            await tab.log.evaluate("log => (log.scrollTop = log.scrollHeight)")
            await tab.shot(self._path(scene, height, scheme))
        await tab.page.set_viewport_size({"width": _WIDTH, "height": _HEIGHTS[0]})

    async def contact_sheets(self, browser: Browser) -> None:
        """Put the scenes side by side, one sheet for each size and scheme."""
        page = await browser.new_page(viewport={"width": _PER_SHEET * (_WIDTH + 10), "height": 100})
        for height, scheme in product(_HEIGHTS, _SCHEMES):
            figures = (
                f'<div style="margin:5px">{scene}<br><img width={_WIDTH} src="data:image/png;base64,'
                f'{base64.b64encode(self._path(scene, height, scheme).read_bytes()).decode()}"></div>'
                for scene in self.scenes
            )
            await page.set_content(f'<body style="display:flex;flex-wrap:wrap;margin:0">{"".join(figures)}')
            await page.screenshot(path=self.folder / f"sheet-{height}-{scheme}.png", full_page=True)
        await page.close()

    def _path(self, scene: str, height: int, scheme: str) -> Path:
        return self.folder / f"{scene}-{height}-{scheme}.png"


async def take(browser: Browser, url: str, folder: Path) -> None:
    """Play every scene on the page at ``url``, whose secret is `SECRET`, and save the pictures in ``folder``."""
    folder.mkdir(parents=True, exist_ok=True)
    album, windows = Album(folder), Windows(browser, url)
    ada, bo, cy = [await windows.window(name) for name in ("Ada", "Bo", "Cy")]
    await _first_game(album, ada)
    await _duel(album, ada, bo)
    await _loss(album, cy)
    await _daily(album, cy)
    await _group(album, ada, bo, cy)
    await album.contact_sheets(browser)


async def _first_game(album: Album, ada: Tab) -> None:
    await ada.starts()
    await ada.presses("▶️ Play")
    await ada.sees("🎯")
    await album.take("first-game-start", ada)
    await _guess(ada, "🍎🍌🍒🍍")
    await _guess(ada, "🍌🍇🍒🍓")
    await _guess(ada, "🍌🍇🍎🍓")  # stays under the board, which leaves the least room for the result
    await ada.presses("🍌", "🍎")
    await ada.sees("🍌🍎⬜")
    await album.take("first-game", ada)
    await _guess(ada, SECRET)
    await ada.sees("🏆")
    await album.take("win", ada)
    messages = await ada.log.locator("[data-id]").count()
    await ada.says("/coach")
    await expect(ada.log.locator("[data-id]")).to_have_count(messages + 2)
    await album.take("coach", ada)


async def _duel(album: Album, ada: Tab, bo: Tab) -> None:
    await ada.says("/share")
    invitation = await (await ada.sees("?start=")).inner_text()
    await bo.starts()
    await bo.says("/start " + re.findall(r"\?start=([\w-]+)", invitation)[0])
    await bo.sees("🎯")
    for guess in ("🍎🍌🍇🍒", "🍌🍍🍇🍎", SECRET):
        await _guess(bo, guess)
    await bo.sees("🏆")
    await album.take("duel", bo)


async def _loss(album: Album, cy: Tab) -> None:
    await cy.starts()
    await cy.presses("▶️ Play")
    await cy.sees("🎯")
    for guess in list(permutations("🍎🍌🍇🍓🍒🍍", 4))[5::36]:
        await _guess(cy, "".join(guess))
    await cy.sees(SECRET)
    await album.take("loss", cy)


async def _daily(album: Album, cy: Tab) -> None:
    """Solve the daily puzzle by always guessing a code that fits the results so far."""
    await cy.says("/daily")
    places = (await (await cy.sees("⬜⬜")).inner_text()).count("⬜")
    keys = await cy.keyboard().locator(".picture").all_inner_texts()
    codes = ["".join(code) for code in permutations(keys[: keys.index("⌫")], places)]
    for number in range(1, 11):
        guess = codes[len(codes) // 3]
        result = re.search(rf"{guess} +{EXACT}(\d) {MISPLACED}(\d)", await _guess(cy, guess))
        if result is None:
            break
        if number == 1:
            await album.take("daily", cy)
        marks = (int(result[1]), int(result[2]))
        codes = [code for code in codes if ((s := score(code, guess)).exact, s.misplaced) == marks]
    await cy.sees("🔥")
    await album.take("daily-result", cy)


async def _group(album: Album, *tabs: Tab) -> None:
    for tab in tabs:
        await tab.page.set_viewport_size({"width": 1180, "height": 820})  # wide enough for the list of chats
        await tab.opens("Code breakers")
    await tabs[0].says("/new")
    await expect(tabs[0].keyboard()).to_be_visible()
    for tab, guess in zip(tabs, ("🍎🍌🍒🍍", "🍌🍇🍒🍓", "🍌🍇🍎🍓"), strict=True):
        await _guess(tab, guess)
    await album.take("group", tabs[-1])


async def _guess(tab: Tab, guess: str) -> str:
    """Type a guess, and return the text of the board once it shows the result."""
    await tab.says(guess)
    board = tab.log.locator("[data-id]").filter(has_text=re.compile(f"{guess} +({EXACT}|🎉)")).last
    await expect(board).to_be_visible()
    return await board.inner_text()
