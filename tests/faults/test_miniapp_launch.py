"""Every request of the Mini App's launch fails in turn, and every failure screen is checked in every language."""

from __future__ import annotations

import re

import pytest
from playwright.async_api import expect

from codemojex.config.locales import LANGUAGES
from codemojex.texts.api_errors import error_message
from codemojex.texts.language import language as load_language
from tests.miniapp.page.app import App
from tests.miniapp.page.devices import SMALL_LIGHT, Device
from tests.miniapp.page.gateway import cut, gateway, hang, refusal, status, visitor
from tests.miniapp.raw import Api
from tests.support.wording import message_text

__all__ = ["gateway", "visitor"]

pytestmark = [pytest.mark.usefixtures("at_length"), pytest.mark.game(miniapp=True)]


@pytest.fixture
def device() -> Device:
    return SMALL_LIGHT


@pytest.mark.timeout(1800)
async def test_the_app_starts_whichever_request_of_its_launch_fails_once(game, gateway, visitor):
    """The page itself is left out: if it fails, none of our code runs, and the client shows its own error."""

    async def launch(name: str) -> None:
        # A hint changes the game, and the page can learn of that only from its event stream.
        app = await visitor.opens(name=name, cold=True)
        async with Api(game) as api:
            player = await game.person(name)
            game_id = (await api.ok(player, "GET", "api/session"))["game"]["id"]
            await api.ok(player, "PUT", f"api/games/{game_id}/hints/1")
        await expect(app.slots.filter(has_text=re.compile(r"\S"))).to_have_count(1)

    await launch("Ada")
    paths = sorted({each.partition("?")[0] for each in gateway.requests} - {"/"})
    assert len(paths) > 60
    assert {"/api/session", "/api/games", "/api/events"} <= set(paths)

    for number, path in enumerate(paths):
        gateway.rules.clear()
        rule = gateway.fail(rf"^{re.escape(path)}(\?|$)", (status(502), cut, status(404))[number % 3], 1)
        await launch(f"Player{number}")
        assert (rule.hits, gateway.requests.count("/")) == (1, 1), path

    for number, path in enumerate(
        ["/main.js", "/base.css", "/texts/", "/api/session", "/api/games$", "/api/events"]
    ):
        gateway.rules.clear()
        rule = gateway.fail(path, hang, 1)
        await launch(f"Patient{number}")
        assert rule.hits == 1, path


@pytest.mark.timeout(900)
@pytest.mark.parametrize("language", LANGUAGES)
async def test_every_failure_screen_fits_a_small_phone_and_offers_a_way_on(game, gateway, visitor, language):
    await game.person("Ada", language=language)

    async def check(app: App, kind: str, title: str, stage: str) -> None:
        await expect(app.frame.locator("[data-problem]")).to_have_attribute("data-problem", kind)
        await expect(app.main.get_by_role("heading")).to_have_text(
            message_text(f"app-{title}", language=language)
        )
        await expect(app.main.locator("button:visible, a").first).to_be_in_viewport(ratio=1)
        await app.check(f"failure-{language}-{stage}-{kind}")

    def api_error(code: int, reason: str):
        return refusal(code, reason, error_message(load_language(language), reason, bot="codemojex_bot"))

    for pattern, fault, kind in [
        ("/assets/", status(502), "down"),
        ("/assets/", cut, "unreachable"),
        ("/main.js", status(404), "broken"),
        ("/main.js", hang, "slow"),
    ]:
        gateway.restart()
        gateway.fail(pattern, fault)
        await check(await visitor.opens(None), kind, f"{kind}-title", "boot")

    for fault, kind, title in [
        (status(502), "down", "down-title"),
        (refusal(401, "auth_expired"), "expired", "expired-title"),
        (refusal(401, "auth_missing"), "broken", "broken-title"),
        (refusal(403, "banned"), "banned", "banned-title"),
        (api_error(403, "not_a_member"), "not-member", "not-member-title"),
        (api_error(403, "member_unrecognized"), "unrecognized", "unrecognized-title"),
        (api_error(404, "no_such_group"), "link", "link-title"),
        (refusal(429, "too_much"), "wait", "wait-title"),
        (refusal(503, "under_maintenance"), "maintenance", "maintenance"),
        (cut, "unreachable", "unreachable-title"),
    ]:
        gateway.restart()
        gateway.fail("/api/session", fault)
        await check(app := await visitor.opens(None), kind, title, "app")
    await visitor.page.context.set_offline(True)
    await check(app, "offline", "offline-title", "app")
    await visitor.page.context.set_offline(False)

    await visitor.page.add_init_script("delete window.HTMLDialogElement")
    await check(await visitor.opens(None), "old-browser", "old-browser-title", "boot")
