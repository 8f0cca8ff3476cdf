"""An operator requeues and removes dead letters in the console, at phone and desktop sizes, light and dark."""

from __future__ import annotations

from playwright.async_api import Browser, Page, expect

import emq
from emq import console
from tests.emq.control.console import call, fail
from tests.emq.core.makers import Maker
from tests.emq.journals import add_runs, add_worker, runs_of
from tests.local.web.tab import CONTRAST, PHONE
from tests.support.console_login import without_token

DESKTOP = (1280, 800)
WIDTHS = "[document.documentElement.scrollWidth, innerWidth]"
TEXTS = (
    ".tabs a, .tabs b, .chart span, .chart strong, dt, dd, small, .note, .notices a, "
    ".bad, .letters p, button, code, em, .groups a"
)
CONTRASTS = (
    f"all => all.filter((each) => each.checkVisibility()).map((each) => [({CONTRAST})(each), each.outerHTML])"
)


async def check_layout(page: Page) -> None:
    """Assert that nothing overflows and that all text has enough contrast."""
    for (width, height), scheme in ((DESKTOP, "light"), (PHONE, "dark")):
        await page.set_viewport_size({"width": width, "height": height})
        await page.emulate_media(color_scheme=scheme)
        content_width, window_width = await page.evaluate(WIDTHS)
        assert content_width <= window_width
        contrasts = await page.locator(TEXTS).evaluate_all(CONTRASTS)
        assert [each for each in contrasts if each[0] < 4.5] == []


async def test_dead_letters_can_be_listed_requeued_and_removed_in_the_console(
    browser: Browser, valkey_url: str, queue: str
) -> None:
    async with emq.connect(valkey_url) as conn, console.serving(console.Site(conn, [queue])) as address:
        make, errors = Maker(conn, queue), []
        for _ in range(3):
            await make.dead()
        page = await browser.new_page()
        page.on("console", lambda message: errors.append(message.text))
        page.on("pageerror", lambda error: errors.append(str(error)))

        await page.goto(address)
        await page.get_by_role("link", name=queue).click()
        await expect(page.get_by_text("has 3 dead letters")).to_be_visible()
        await check_layout(page)
        await page.get_by_role("link", name="Dead letters 3").click()
        await check_layout(page)

        # A job that dies later is listed, but is not selected.
        await page.get_by_label("Select all 3").check()
        await make.dead()
        await expect(page.get_by_label("Select all 4")).not_to_be_checked(timeout=30_000)
        await page.get_by_role("button", name="Requeue", exact=True).click()
        await expect(page.get_by_role("status")).to_have_text("Requeued 3 jobs.")

        # Removing the last one needs confirmation.
        await page.get_by_role("checkbox").last.check()
        await page.get_by_role("button", name="Remove …").click()
        await (
            page.get_by_text("Permanently remove").locator("..").get_by_role("button", name="Remove").click()
        )

        await expect(page.get_by_text("No dead letters.")).to_be_visible()
        assert len(await make.members(make.keys.pending)) == 3
        await page.close()
        assert errors == []


async def test_an_operator_follows_the_first_page_and_retries_one_task(
    browser, valkey_url, queue, monkeypatch
):
    monkeypatch.setattr("emq.console.queue_section.LIVE_SEARCH_JOBS", 1)
    monkeypatch.setattr("emq.console.queue_section.INLINE_SEARCH_JOBS", 1)  # the groups arrive after the page
    mail = "shop.notifications.tasks.send_order_confirmation_mail"
    async with emq.connect(valkey_url) as conn, console.serving(console.Site(conn, [queue])) as address:
        jobs = conn.queue(queue)
        charges = await fail(jobs, *[call("charge")] * 3)
        await fail(jobs, *[call(mail)] * 2)
        await jobs.repeats.every(mail, every_ms=600_000, payload=call(mail))
        await add_runs(jobs, runs_of(mail, [40, 50], 2, "dead"))
        await add_worker(jobs, "web-1", running=[(emq.mint("JOB"), mail, 0)])
        await add_worker(jobs, "web-2", silent_ms=60_000)
        page = await browser.new_page()
        await page.goto(address)
        for path in ("workers", "tasks", f"queue/{queue}/task?name={mail}", f"queue/{queue}/repeats", ""):
            await page.goto(without_token(address) + path)
            await check_layout(page)

        await page.get_by_role("link", name="Dead letters").click()
        await page.get_by_role("button", name="Requeue 2 …").click()
        await check_layout(page)
        await page.get_by_role("button", name="Requeue 2", exact=True).click()

        await expect(page.get_by_role("status")).to_have_text(f"Requeued 2 jobs of {mail}.")
        assert await jobs.dead_letters.ids() == charges
        await page.close()
