"""Staff use the console in a browser, inside each framework under its usual server with two processes."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
from playwright.async_api import expect

import emq
from tests.emq.control import mounts
from tests.emq.control.console import retry_in, stage_retries

SITES = {
    "fastapi": ("fastapi",),
    "flask": ("flask", "--preload"),
    "flask with gevent": ("flask", "--worker-class", "gevent"),
    "django": ("django",),
}


async def shot(page, name):
    if folder := os.environ.get("SCREENSHOTS"):
        await page.screenshot(path=Path(folder) / f"{name}.png")


async def confirm(page, label):
    await page.get_by_role("button", name=f"{label} …").first.click()
    await page.get_by_role("button", name=label, exact=True).click()


@pytest.mark.parametrize("site", SITES)
async def test_a_reader_searches_a_writer_acts_and_others_are_refused(site, browser, emq_server, tmp_path):
    framework, *flags = SITES[site]
    await mounts.send_receipts(emq_server, "mail")
    with mounts.serve(framework, tmp_path, emq_server, *flags) as origin:
        async with emq.connect(emq_server) as conn, await browser.new_context() as context:
            jobs, home = conn.queue("mail"), f"{origin}{mounts.PREFIXES[framework]}/"
            await retry_in(jobs, "acme", "acme", max_attempts=1)
            others = await retry_in(jobs, "bolt", max_attempts=1)
            acme, _ = await stage_retries(jobs)
            page, errors = await context.new_page(), []
            page.set_default_timeout(60_000)

            await page.goto(f"{home}queue/mail/completed")
            assert "ada@" not in await page.content()

            await page.goto(f"{origin}/login/reader")
            context.on("weberror", lambda error: errors.append(error.error))
            page.on(
                "response", lambda each: each.status < 400 or "favicon" in each.url or errors.append(each.url)
            )
            await page.goto(home.rstrip("/"))
            await page.get_by_role("link", name="mail").first.click()
            await shot(page, f"{site}-overview")
            await page.get_by_role("link", name="Completed").click()
            await page.get_by_label("Text").fill("ada@example.org")
            await page.get_by_role("button", name="Search").click()
            await expect(page.locator("tbody tr")).to_have_count(3)
            await page.locator("tbody a.id").first.click()
            await expect(page.get_by_text('"order": 1151')).to_be_visible()
            await shot(page, f"{site}-record")
            await page.get_by_role("link", name="Dead letters").click()
            await expect(page.get_by_role("button")).to_have_text(["Find", "Show lane"])
            await shot(page, f"{site}-reader")

            await page.goto(f"{origin}/login/writer")
            await page.goto(f"{home}queue/mail/dead")
            await page.get_by_role("link", name="acme").first.click()
            await confirm(page, "Requeue 2")
            await expect(page.get_by_role("status")).to_have_text("Requeued 2 jobs of deliver in lane acme.")
            assert await jobs.dead_letters.ids() == others

            # Among 200 lanes with delayed jobs, the console names the one with retries, and retries only those.
            await page.goto(f"{home}queue/mail")
            await page.get_by_role("link", name="Retrying").click()
            await shot(page, f"{site}-retrying")
            await page.locator("section tbody a").first.click()
            await confirm(page, "Retry 3")
            await expect(page.get_by_role("status")).to_have_text("Retrying 3 jobs in lane acme now.")
            await shot(page, f"{site}-lane")
            assert await jobs.lanes.promote() == 3
            assert await jobs.admin.states(acme) == ["pending"] * 3
            assert errors == []

            # Another port of the same host is another origin, but gets the same cookies.
            form = f'<form method="post" action="{home}queue/mail"><button name="do" value="pause">Win</button></form>'
            await page.route(
                "http://127.0.0.1:8/", lambda route: route.fulfill(body=form, content_type="text/html")
            )
            await page.goto("http://127.0.0.1:8/")
            await page.get_by_role("button").click()
            await expect(page.get_by_text("only from the console's own pages")).to_be_visible()
            assert not await jobs.admin.paused()
