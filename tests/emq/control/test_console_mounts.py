"""The console in FastAPI, Flask and Django: who may see and change what, under any path and in any process."""

from __future__ import annotations

import asyncio
import contextlib
import re

import flask
import httpx
import pytest
from fastapi import FastAPI, HTTPException

import emq
from emq.console.mounts import mount
from emq.console.pages import TABS
from emq.console.responses import STATIC_FILES
from emq.errors import MalformedArgument, MalformedQueue
from tests.emq.control import mounts
from tests.emq.control.console import HOSTILE, call, fail
from tests.emq.django.new_project import FRAMEWORK
from tests.emq.journals import add_runs, add_worker, runs_of
from tests.support.ports import free_ports

OWN_PAGE = {"Sec-Fetch-Site": "same-origin"}
ACTIONS = (
    *("pause", "resume", "pause-lane", "resume-lane", "run", "cancel", "remove", "requeue"),
    *("requeue-all", "requeue-group", "retry-task", "remove-task"),
)


@pytest.fixture
async def jobs(emq_server, queue):
    async with emq.connect(emq_server) as conn:
        yield conn.queue(queue)


@pytest.fixture
def app(emq_server):
    app = emq.App(emq_server)
    yield app
    app._producer.close()


class Client:
    """Sends requests to a new site of one framework, which stands for one of its processes."""

    def __init__(self, framework, app, access, prefix="/jobs", **options):
        if framework == "fastapi":
            web = FastAPI()
            web.mount(prefix, emq.console.asgi(app, access=access, **options))
            self.http = httpx.AsyncClient(transport=httpx.ASGITransport(web), base_url="http://shop.test")
        else:
            web = flask.Flask("shop")
            web.before_request(lambda: flask.request.form.get("absent"))  # a hook that reads the body
            web.register_blueprint(emq.console.blueprint(app, access=access, **options), url_prefix=prefix)
            self.http = httpx.Client(transport=httpx.WSGITransport(web), base_url="http://shop.test")

    async def __call__(self, method, url, **options):
        if isinstance(self.http, httpx.AsyncClient):
            return await self.http.request(method, url, **options)
        return await asyncio.to_thread(self.http.request, method, url, **options)


@pytest.fixture(params=["fastapi", "flask"])
def mounted(request, app):
    def make(access="write", *, app=app, **options):
        return Client(request.param, app, access if callable(access) else lambda _: access, **options)

    return make


def routes(queue, id):
    pages = [f"/queue/{queue}/{tab}?id={id}&name=mail&task=mail" for tab in (*TABS, "job", "task")]
    return ["/", "/queue", f"/queue?id={id}", "/tasks", "/workers", *pages, *STATIC_FILES]


async def stage(jobs):
    """Give every button something to act on, and return the id of a dead letter."""
    (id,) = await fail(jobs, call("mail", to="ada@example.org"))
    await fail(jobs, call("mail"), max_attempts=2)
    await jobs.lanes.enqueue("acme", emq.mint("JOB"), call("mail"))
    await jobs.repeats.every("report", every_ms=600_000, payload=call("mail"))
    await add_runs(jobs, runs_of("mail", [40]))
    return id


async def dump(jobs):
    keys = await jobs.conn.command("KEYS", f"emq:{{{jobs.name}}}:*")
    return {key: await jobs.conn.command("DUMP", key) for key in keys}


async def check_access(jobs, prefix, strangers, reader):
    """Request every route as each stranger, and every page and action as the reader."""
    id = await stage(jobs)
    before = await dump(jobs)
    form = {"id": id, "state": "dead", "group": "acme", "lane": "acme", "name": "report", "task": "mail"}
    for url in [*routes(jobs.name, id), "/metrics", "/nowhere"]:
        for stranger in strangers:
            for method in ("GET", "HEAD", "POST"):
                response = await stranger(
                    method, prefix + url, headers=OWN_PAGE, data={**form, "do": "remove"}
                )
                assert response.status_code == 403 or "/admin/login/" in response.headers["location"]
                assert not re.search(f"{jobs.name}|ada@|<main", response.text)
    for url in routes(jobs.name, id):
        response = await reader("GET", prefix + url, follow_redirects=True)
        assert response.status_code == 200, url
        assert url in STATIC_FILES or not re.search(
            'name="do"|popovertarget|type="checkbox"', response.text
        ), url
        for action in ACTIONS:
            response = await reader("POST", prefix + url, headers=OWN_PAGE, data={**form, "do": action})
            assert response.status_code == 403
    assert (await reader("GET", f"{prefix}/metrics")).status_code == 404
    assert await dump(jobs) == before


@pytest.mark.thorough
async def test_a_stranger_sees_no_route_and_a_reader_changes_nothing(mounted, jobs):
    await check_access(jobs, "/jobs", [mounted(None)], mounted("read"))


@pytest.mark.thorough
async def test_django_admits_only_staff_with_a_permission(jobs, emq_server, tmp_path):
    with mounts.serve("django", tmp_path, emq_server) as origin:
        async with contextlib.AsyncExitStack() as stack:
            users = {}
            for name in ("visitor", "customer", "stranger", "reader", "writer"):
                client = await stack.enter_async_context(
                    httpx.AsyncClient(base_url=origin, timeout=100, trust_env=False)
                )
                users[name] = client.request
                if name != "visitor":
                    await client.get(f"/login/{name}")
            *strangers, reader, writer = users.values()

            await check_access(jobs, "/admin/jobs", strangers, reader)

            pages = [(await user("GET", "/admin/")).text for user in users.values()]
            assert ['href="/admin/jobs/"' in page for page in pages] == [False, False, False, True, True]
            assert 'href="/admin/jobs/"' not in (await users["stranger"]("GET", "/admin/auth/")).text
            url = f"/admin/jobs/queue/{jobs.name}"
            assert (await writer("POST", url, data={"do": "pause"})).status_code == 403
            assert (await writer("POST", url, data={"do": "pause"}, headers=OWN_PAGE)).status_code == 303
    assert await jobs.admin.paused()


@pytest.mark.thorough
def test_djangos_permissions_need_no_table_or_migration(emq_server, tmp_path):
    project = mounts.django_project(tmp_path, emq_server)

    project.manage("makemigrations", "--check")
    assert '"view_job"' in project.manage("dumpdata", "--all")
    assert "True" in project.shell(
        "from django.urls import resolve; print(resolve('/admin/jobs/').func._non_atomic_requests == {'default'})"
    )
    project.configure(f"TASKS['default'] = {{'BACKEND': '{FRAMEWORK}.backends.dummy.DummyBackend'}}")
    assert "needs an EmqBackend" in project.manage("check", status=1)
    urls = tmp_path / "site_/urls.py"
    urls.write_text(urls.read_text().replace("console.urls()", "console.urls(emq.App())"))
    project.manage("check")


@pytest.mark.parametrize("access", [None, False, True, 1, "admin", "Write", ["write"]], ids=repr)
async def test_only_read_and_write_grant_access(mounted, access):
    response = await mounted(access)("GET", "/jobs/")

    assert (response.status_code, "<html" in response.text) == (403, False)
    assert ("must return" in response.text) == bool(access)


async def test_a_reader_has_no_buttons_and_cannot_post(mounted, jobs):
    await fail(jobs, call("mail"))
    reader, url = mounted("read"), f"/jobs/queue/{jobs.name}/dead"

    assert 'name="do"' in (await mounted("write")("GET", url)).text
    assert 'name="do"' not in (await reader("GET", url)).text
    assert (await reader("POST", url, headers=OWN_PAGE, data={"do": "requeue-all"})).status_code == 403
    assert await jobs.dead_letters.count() == 1


@pytest.mark.parametrize(
    ("headers", "status"),
    [
        ({}, 403),
        ({"Origin": "null"}, 403),
        ({"Origin": "http://["}, 403),
        ({"Origin": "http://other.test"}, 403),
        ({"Origin": "http://shop.test:81"}, 403),
        ({"Origin": "http://shop.test", "Sec-Fetch-Site": "same-site"}, 403),
        ({"Origin": "http://shop.test"}, 303),
        ({"Origin": "https://public.test", "Sec-Fetch-Site": "same-origin"}, 303),
    ],
    ids=["none", "null", "malformed", "host", "port", "same-site", "plain-http", "proxy"],
)
async def test_a_form_must_come_from_the_same_origin(mounted, jobs, headers, status):
    response = await mounted()("POST", f"/jobs/queue/{jobs.name}", headers=headers, data={"do": "pause"})

    assert (response.status_code, await jobs.admin.paused()) == (status, status == 303)


@pytest.mark.parametrize(
    ("prefix", "encoded"), [("/a/jobs", "/a/jobs"), ("/our jobs", "/our%20jobs")], ids=["nested", "encoded"]
)
async def test_every_link_and_redirect_stays_under_the_mounts_path(mounted, jobs, prefix, encoded):
    id, client = await stage(jobs), mounted(prefix=prefix)

    for url in ("/", f"/queue/{jobs.name}/dead"):
        links = re.findall(r' (?:href|action|src)="(/[^"]*)"', (await client("GET", encoded + url)).text)
        assert len(links) > 8
        assert [link for link in links if not link.startswith(f"{encoded}/")] == []
    found = await client("GET", f"{encoded}/queue?id={id}")
    assert found.headers["location"] == f"{encoded}/queue/{jobs.name}/job?id={id}"


async def test_another_process_shows_an_actions_message(mounted, jobs):
    first, second, url = mounted(), mounted(), f"/jobs/queue/{jobs.name}/repeats"

    done = await first("POST", url, headers=OWN_PAGE, data={"do": "cancel", "name": HOSTILE + "; é"})
    cookie = {"Cookie": "a={; " + done.headers["set-cookie"].partition(";")[0] + "; z=1"}
    page = await second("GET", done.headers["location"], headers=cookie)

    assert 'class="said bad" role="alert">There is no repeat &lt;script&gt;' in page.text
    assert "; é.</p>" in page.text
    assert 'class="said' not in (await second("GET", f"{url}?said=0", headers=cookie)).text
    assert 'class="said' not in (await second("GET", done.headers["location"])).text


async def test_a_mount_uses_its_server_only_while_it_answers(mounted, app, jobs):
    client = mounted()
    await mounted(None)("GET", "/jobs/")
    assert app._producer._thread is None

    await client("GET", "/jobs/console.css")
    thread = app._producer.line()
    assert thread._conn is None

    async def count_tasks():
        return len(asyncio.all_tasks())

    await thread.arun(thread.conn())
    idle_count = await thread.arun(count_tasks())
    assert (await client("GET", "/jobs/")).status_code == 200
    assert await thread.arun(count_tasks()) == idle_count


async def test_a_new_process_draws_its_charts_from_the_journal(mounted, jobs):
    await jobs.enqueue(emq.mint("JOB"), "")
    await add_worker(jobs, "web-1")
    minute = await jobs.conn.clock(emq.Keyspace(jobs.name).base) // 60_000
    await jobs.conn.command("HSET", f"emq:{{{jobs.name}}}:journal:jobs:{minute - 2}", "completed mail", 1_234)
    await jobs.conn.command("RPUSH", f"emq:{{{jobs.name}}}:journal:backlog", f"{minute - 9} 480 0 0")

    page = (await mounted()("GET", f"/jobs/queue/{jobs.name}")).text

    assert "Completed in 5 minutes: 1,234 now" in page
    assert "Waiting: 1 now, the scale ends at 500" in page


async def test_a_mount_reports_an_outage(mounted):
    (port,) = free_ports(1)
    app = emq.App(f"redis://:secret@127.0.0.1:{port}")
    with contextlib.closing(app._producer):
        page = await mounted(app=app)("GET", "/jobs/")

    assert (page.status_code, "unavailable" in page.text, "secret" in page.text) == (503, True, False)


async def test_a_request_that_takes_too_long_is_stopped(mounted, jobs, monkeypatch):
    monkeypatch.setattr(mount, "TIMEOUT_S", 0.01)
    monkeypatch.setattr("emq.console.site.Site.answer", lambda *_: asyncio.Event().wait())
    client = mounted()

    assert (await client("GET", "/jobs/")).status_code == 504
    assert "timed%20out" in (await client("POST", "/jobs/", headers=OWN_PAGE)).headers["set-cookie"]


async def test_fastapis_access_may_be_async_and_may_ask_for_a_login(app):
    async def who(request):
        if "authorization" not in request.headers:
            raise HTTPException(401, headers={"WWW-Authenticate": "Basic"})
        return "write"

    for access in (who, lambda request: who(request)):
        client, login = Client("fastapi", app, access), {"Authorization": "x", **OWN_PAGE}
        assert (await client("GET", "/jobs/")).headers["www-authenticate"] == "Basic"
        assert (await client("GET", "/jobs/", headers=login)).status_code == 200
        assert (await client("POST", "/jobs/", headers=login, content=b"a" * 250_001)).status_code == 413


@pytest.mark.parametrize("make", [emq.console.asgi, emq.console.blueprint], ids=["asgi", "blueprint"])
def test_a_mistake_is_reported_when_the_console_is_mounted(app, make):
    for options in ({"access": "write"}, {"access": str, "queues": []}, {"access": str, "queues": "mail"}):
        with pytest.raises(MalformedArgument):
            make(app, **options)
    with pytest.raises(MalformedQueue):
        make(app, access=str, queues=["a b"])
