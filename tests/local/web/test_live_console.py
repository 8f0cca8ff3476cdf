"""A console page that says that it is live is up to date, and a refresh never gets in the user's way.

The pages' clock stands still unless a test advances it, and the console samples its queues only when told to.
"""

from __future__ import annotations

import asyncio
import contextlib
import html
import re
from urllib.parse import parse_qsl, urljoin, urlsplit

import pytest
from playwright.async_api import Page, expect

import emq
from codemojex.config.settings import Settings
from codemojex.monitoring.console.pages import GamePages
from codemojex.play.admission import enqueued, updates
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store.engine import open_store
from emq import console
from emq.console.pages import TABS
from emq.console.routing import Request
from tests.emq.control.console import call, fail
from tests.emq.journals import add_runs, add_worker, runs_of
from tests.play.makers import ADA, T0, open_table
from tests.support.console_login import without_token
from tests.support.waiting import WITHIN_S, until

REFRESH_MS, PROMISED_MS = 4_000, 10_000
EMQ_PATHS = ("/queue", "/tasks", "/workers")

# What a page says, or a newly loaded copy of it, without what changes by itself and what is marked as not live.
FACTS = """async (isCopy) => {
  const html = isCopy ? await (await fetch(location.href)).text() : document.body.outerHTML;
  const main = new DOMParser().parseFromString(html, "text/html").querySelector("main");
  for (const part of main.querySelectorAll("time, small, .chart, .note, [id^=once-]")) part.remove();
  return main.textContent.replace(/[\\d.,]+ ?(ms|s|min|h|d|[KMGT]i?B|%)/g, "");
}"""
USE_PAGE = """() => {
  const main = document.querySelector("main");
  const box = main.querySelector(".find input");
  if (box) box.value = "half a wo";
  [...main.querySelectorAll("a")].findLast((link) => link.checkVisibility())?.focus();
  const heading = document.createTreeWalker(main.querySelector("h1, th"), NodeFilter.SHOW_TEXT).nextNode();
  getSelection().setBaseAndExtent(heading, 1, heading, 3);
}"""
USER_STATE = """() => [
  document.activeElement.getAttribute("href"),
  document.querySelector(".find input")?.value,
  getSelection().toString(),
]"""


class Operator:
    """A browser that is logged in to a console."""

    def __init__(self, context, site, address):
        self.context, self.site, self.address = context, site, without_token(address).rstrip("/")

    async def open(self, path) -> Page:
        page = await self.context.new_page()
        await page.goto(self.address + path)
        return page

    async def wait(self, ms=REFRESH_MS):
        """Let time pass."""
        await self.site.known.sample_all()
        await self.context.clock.run_for(ms)

    async def find_pages(self):
        """Follow links from the first page, and return one address for each path and set of parameters."""
        found, urls = {}, ["/"]
        while urls:
            url = urlsplit(urls.pop(0))
            path, query = tuple(filter(None, url.path.split("/"))), dict(parse_qsl(url.query))
            if (kind := (path, *query)) not in found:
                found[kind], request = url.geturl(), Request(path, query)
                document = self.site.document(request, await self.site.answer(request))
                links = re.findall(r'<a [^>]*href="([^"]*)"', document)
                urls += [urljoin(url.geturl(), html.unescape(link)) for link in links]
        return [*found.values()]


@pytest.fixture
async def jobs(valkey_url, queue):
    async with emq.connect(valkey_url) as conn:
        yield conn.queue(queue)


@pytest.fixture
async def operator(browser, jobs, monkeypatch):
    monkeypatch.setattr("emq.console.history.SAMPLE_INTERVAL_S", 3_600)
    site, errors = console.Site(jobs.conn, [jobs.name]), []
    async with console.serving(site) as address, await browser.new_context() as context:
        context.on("weberror", lambda error: errors.append(error.error))
        await context.clock.install(time=0)
        await context.clock.pause_at(60)
        await context.request.get(address, headers={"Accept": "text/html"})
        yield Operator(context, site, address)
    assert errors == []


async def add_work(jobs):
    """Add something to every list of a queue."""
    await fail(jobs, call("mail"))
    await fail(jobs, call("mail"), max_attempts=2)
    await jobs.flows.enqueue(emq.Flow((emq.mint("JOB"), call("mail")), [(emq.mint("JOB"), call("mail"))]))
    await jobs.claim(lease_ms=600_000)
    await jobs.lanes.enqueue_many([(emq.group("CUS", 1), emq.mint("JOB"), call("mail"))])
    await jobs.repeats.every("report", every_ms=600_000, payload=call("mail"))
    await add_runs(jobs, runs_of("mail", [40]))
    await add_worker(jobs, "web-1")


async def check_live_pages(operator, urls, change):
    """Check each live page against a newly loaded copy, after a change. Return the paths of those pages."""
    pages = [await operator.open(url) for url in urls]
    pages = [page for page in pages if await page.inner_text("#pulse") == "Live"]
    for page in pages:
        await page.evaluate(USE_PAGE)
    before = [(await page.evaluate(FACTS), await page.evaluate(USER_STATE)) for page in pages]

    await change()
    await operator.wait()

    for page, (old_facts, user_state) in zip(pages, before, strict=True):
        facts = await page.evaluate(FACTS, True)
        assert facts != old_facts, f"the test must change something on {page.url}"
        await until(lambda page=page: page.evaluate(FACTS), f"{page.url} says {facts}", holds=facts.__eq__)
        assert await page.evaluate(USER_STATE) == user_state, page.url
    return {urlsplit(page.url).path for page in pages}


async def test_every_live_page_of_emq_shows_a_change_and_keeps_the_focus_text_and_selection(operator, jobs):
    await add_work(jobs)

    async def change():
        for state in ("pending", "active", "scheduled", "dead", "parents"):
            for id in await jobs.admin.browse_ids(state):
                await jobs.admin.add_log(id, "a new line")
        await fail(jobs, call("mail"))
        await jobs.lanes.enqueue_many([(emq.group("CUS", n), emq.mint("JOB"), call("mail")) for n in (1, 2)])
        await jobs.admin.pause()  # a filtered page has no counts in its tabs, but shows this
        await jobs.repeats.every("another report", every_ms=600_000, payload=call("mail"))
        await add_runs(jobs, runs_of("mail", [40]))
        await add_worker(jobs, "web-2")

    paths = await check_live_pages(operator, await operator.find_pages(), change)

    tabs = {f"/queue/{jobs.name}/{tab}".rstrip("/") for tab in {*TABS, "job", "task"} - {"completed"}}
    assert paths >= {"/", "/tasks", "/workers", *tabs}


async def test_every_live_page_of_the_game_shows_a_change_and_keeps_the_focus_text_and_selection(
    operator, jobs, sqlite_url
):
    settings = Settings(_env_file=None, guess_queue=jobs.name, notify_queue=f"{jobs.name}.notify")
    async with contextlib.aclosing(open_store(sqlite_url)) as store:
        operator.site.add(*GamePages(operator.site.known, store, settings).sections())
        table = await open_table(store)
        guess = await table.guess()

        async def change():
            await store.transact(lambda tx: enqueued.mark_enqueued(tx, [guess.id], table.at(2)))
            await table.guess("🍍🍒🍓🍇🍌🍎")
            await store.transact(lambda tx: updates.quarantine_update(tx, 78, "ValueError", "{}", T0, ADA.id))
            await (await GuessLanes.of(jobs.conn, settings)).pause(ADA.id)

        urls = [url for url in await operator.find_pages() if not url.startswith(EMQ_PATHS)]
        paths = await check_live_pages(operator, urls, change)

    assert paths >= {"/", "/health", "/games", "/guesses", "/players"}


async def test_the_first_page_reports_a_lost_worker_while_a_link_has_the_focus(operator, jobs):
    await add_worker(jobs)
    page = await operator.open("/")
    await page.locator("a.card").focus()
    await expect(page.locator(".calm")).to_be_visible()

    await add_worker(jobs, silent_ms=120_000)
    await jobs.enqueue(emq.ids.Minter(clock=lambda: emq.ids.unix_ms() - 60_000).mint("JOB"), "")
    await operator.wait()

    await expect(page.get_by_text("1 waiting job and no worker")).to_be_visible(timeout=WITHIN_S * 1_000)
    await expect(page.locator(".calm")).to_have_count(0)
    await expect(page.locator("a.card")).to_be_focused()


async def hang(operator, monkeypatch):
    monkeypatch.setattr(operator.site, "answer", lambda _: asyncio.Event().wait())


async def log_out(operator, monkeypatch):
    await operator.context.clear_cookies()


async def lose_console(operator, monkeypatch):
    await operator.context.set_offline(True)


async def lose_queue_server(operator, monkeypatch):
    monkeypatch.setattr(operator.site.known, "conn", None)


@pytest.mark.parametrize(
    ("fault", "reason"),
    [
        (hang, "has not answered"),
        (log_out, "login has expired"),
        (lose_console, "does not answer"),
        (lose_queue_server, "queue server is unavailable"),
    ],
)
async def test_a_page_that_cannot_refresh_says_so_until_it_can_again(operator, monkeypatch, fault, reason):
    page, cookies = await operator.open("/"), await operator.context.cookies()
    verdict = page.get_by_text("No problems found")
    await page.get_by_label("Find a job").fill("half a wo")
    await expect(verdict).to_be_visible()

    with monkeypatch.context() as patches:
        await fault(operator, patches)
        await operator.wait(PROMISED_MS if fault is hang else REFRESH_MS)
        await expect(page.locator("#stale")).to_contain_text(reason, timeout=WITHIN_S * 1_000)
        await expect(page.locator("#pulse")).to_have_text("Not live")
        await expect(verdict).to_be_hidden()

    await operator.context.add_cookies(cookies)
    await operator.context.set_offline(False)

    async def status_later():
        await operator.wait()
        return await page.inner_text("#pulse")

    await until(status_later, holds="Live".__eq__)
    await expect(verdict).to_be_visible()
    await expect(page.get_by_label("Find a job")).to_have_value("half a wo")


async def test_a_click_does_nothing_if_another_row_has_moved_under_the_pointer(operator, jobs):
    aimed, deeper = emq.group("CUS", 1), emq.group("CUS", 2)
    await jobs.lanes.enqueue_many([(aimed, emq.mint("JOB"), "")])
    page = await operator.open(f"/queue/{jobs.name}/lanes")
    buttons = page.locator("td button")
    await buttons.hover()
    await buttons.focus()

    await jobs.lanes.enqueue_many([(deeper, id, "") for id in emq.mint_many("JOB", 2)])
    await operator.wait()
    await expect(buttons).to_have_count(2, timeout=WITHIN_S * 1_000)
    await operator.wait(2_000)
    await page.mouse.down()
    await page.mouse.up()

    await expect(page.get_by_text("that click did nothing")).to_be_visible()
    assert await jobs.lanes.parked() == []

    # The user has been told, so a second click is meant.
    await page.mouse.down()
    await page.mouse.up()
    await expect(page.get_by_role("status")).to_be_visible()
    assert await jobs.lanes.parked() == [deeper]


async def test_an_open_question_keeps_its_meaning_and_ticks_outlast_a_refresh(operator, jobs):
    ticked, _ = await fail(jobs, call("mail"), call("mail"))
    page = await operator.open(f"/queue/{jobs.name}/dead")
    await page.get_by_label(f"Select {ticked}").check()
    await page.get_by_role("button", name="Requeue 2 …").click()

    await until(lambda: jobs.conn.clock(""), holds=(await jobs.conn.clock("")).__lt__)
    later = await fail(jobs, *[call("mail")] * 25, *[call("charge")] * 30)
    await operator.wait()
    await expect(page.get_by_role("button", name="Requeue 27 …")).to_be_visible(timeout=WITHIN_S * 1_000)

    await expect(page.get_by_label(f"Select {ticked}")).to_be_checked()
    await page.locator(":popover-open").get_by_role("button", name="Requeue 2", exact=True).click()
    await expect(page.get_by_role("status")).to_have_text("Requeued 2 jobs of mail.")
    assert await jobs.dead_letters.ids() == later


async def test_selected_words_stay_selected_while_the_text_around_them_changes(operator, jobs):
    await jobs.enqueue(id := emq.mint("JOB"), "")
    for line in ("first", "ref 4711"):
        await jobs.admin.add_log(id, line, keep=2)
    page = await operator.open(f"/queue/{jobs.name}/job?id={id}")
    log = page.locator("pre").last
    await log.evaluate("({ firstChild: text }) => getSelection().setBaseAndExtent(text, 10, text, 14)")

    await jobs.admin.add_log(id, "third", keep=2)
    await operator.wait()

    await expect(log).to_contain_text("third", timeout=WITHIN_S * 1_000)
    assert await page.evaluate("getSelection().toString()") == "4711"


async def test_a_refused_removal_looks_different_from_a_success(operator, jobs):
    (id,) = await fail(jobs, call("mail"))
    page = await operator.open(f"/queue/{jobs.name}/job?id={id}%20")
    await jobs.dead_letters.requeue(id)
    colours = []

    for state in ("pending", "absent"):
        await page.get_by_role("button", name="Remove …").click()
        async with page.expect_navigation(url=re.compile("said=")):
            await page.get_by_role("button", name="Remove", exact=True).click()
        assert await jobs.admin.state(id) == state
        colours.append(
            await page.locator(".said").evaluate("(said) => getComputedStyle(said).backgroundColor")
        )

    assert colours[0] != colours[1]


async def test_a_double_click_acts_once(operator, jobs):
    await fail(jobs, call("mail"), call("mail"))
    page, posts = await operator.open(f"/queue/{jobs.name}/dead"), asyncio.Queue()
    await page.get_by_label("Select all 2").check()
    await page.route("**/dead", posts.put)
    submissions = []
    page.on("console", lambda message: submissions.append(message.text))
    # The response is held back, so the second click finds the same page.
    await page.evaluate("""() => {
      const button = document.querySelector("button[value=requeue]");
      document.addEventListener("submit", (event) => console.log(event.defaultPrevented ? "ignored" : "sent"));
      button.click();
      button.click();
    }""")
    await (await posts.get()).continue_()

    await expect(page.get_by_role("status")).to_have_text("Requeued 2 jobs.")
    assert submissions == ["sent", "ignored"]

    # Here the first click has loaded a page that has Resume where Pause was.
    await page.get_by_role("button", name="Pause").click()
    await expect(page.get_by_role("button", name="Resume")).to_be_visible()
    await page.evaluate(
        "document.addEventListener('submit', (event) => { event.preventDefault(); window.sent = true; })"
    )
    await page.mouse.down(click_count=2)
    await page.mouse.up(click_count=2)
    assert await page.evaluate("window.sent") is None
