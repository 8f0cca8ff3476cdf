"""With ``ATOMIC_REQUESTS`` on SQLite, a page that only reads does not need the write lock."""

from __future__ import annotations

import contextlib
import sqlite3
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import httpx
import pytest
from django.core.handlers.base import BaseHandler
from django.db import OperationalError, connections, transaction
from sqlalchemy import make_url

from tests.emq.django.in_process import DATABASE, django_project
from tests.emq.django.new_project import Project
from tests.support.ports import free_ports
from tests.support.waiting import eventually

pytestmark = pytest.mark.slow


@pytest.fixture
def options():
    return {}


@pytest.fixture(params=["DELETE", "WAL"])
def task(request, valkey_url, tmp_path, options):
    """Configure the site, whose connections never wait, and return the connection of a task in another process."""
    file = tmp_path / "shop.sqlite3"
    database = {"ATOMIC_REQUESTS": True, "OPTIONS": {"timeout": 0, **options}}
    with (
        django_project(valkey_url, ["default"], make_url(f"sqlite:///{file}"), **database),
        contextlib.closing(connections[DATABASE]),
        contextlib.closing(sqlite3.connect(file, timeout=0, isolation_level=None)) as task,
    ):
        task.execute(f"PRAGMA journal_mode = {request.param}").fetchall()
        task.executescript("CREATE TABLE stock (n); INSERT INTO stock VALUES (5); CREATE TABLE notes (text)")
        yield task


def query(sql, *params):
    return connections[DATABASE].cursor().execute(sql, params).fetchall()


def serve(view, method="GET"):
    return BaseHandler().make_view_atomic(view)(SimpleNamespace(method=method))


def read(request):
    return query("SELECT n FROM stock")


def commit_when_the_request_waits(task):
    def on_statement(sql):
        if sql == "BEGIN IMMEDIATE" and task.in_transaction:
            task.commit()

    connections[DATABASE].ensure_connection()
    connections[DATABASE].connection.set_trace_callback(on_statement)


def holds_the_lock(task):
    try:
        task.executescript("BEGIN IMMEDIATE; ROLLBACK")
    except sqlite3.OperationalError:
        return True
    return False


@pytest.mark.parametrize("method", ["GET", "HEAD", "OPTIONS"])
def test_a_page_is_read_while_a_task_writes(task, method):
    task.executescript("BEGIN IMMEDIATE; UPDATE stock SET n = 4")

    assert serve(read, method) == [(5,)]


@pytest.mark.parametrize(("method", "is_held"), [("GET", False), ("POST", True), ("DELETE", True)])
def test_only_a_request_that_may_write_holds_the_lock_from_its_start(task, method, is_held):
    assert serve(lambda request: holds_the_lock(task), method) == is_held


@pytest.mark.parametrize("options", [{"transaction_mode": "IMMEDIATE"}])
def test_a_mode_that_the_project_has_chosen_applies_to_every_request(task):
    assert serve(lambda request: holds_the_lock(task))


def test_the_other_transactions_of_a_get_request_stay_immediate(task):
    held = []

    @transaction.atomic(DATABASE)
    def own_transaction():
        held.append(holds_the_lock(task))

    serve(transaction.non_atomic_requests(DATABASE)(lambda request: own_transaction()))
    serve(lambda request: transaction.on_commit(own_transaction, DATABASE))
    own_transaction()

    assert held == [True, True, True]


def test_an_async_view_without_a_transaction_stays_async(task):
    @transaction.non_atomic_requests(DATABASE)
    async def view(request): ...

    assert BaseHandler().make_view_atomic(view) is view


def test_a_get_request_that_writes_waits_for_the_task(task):
    def view(request):
        [(n,)] = read(request)
        with transaction.atomic(DATABASE):
            query("INSERT INTO notes VALUES (%s)", "undone")
            transaction.set_rollback(True, DATABASE)
        query("UPDATE stock SET n = %s", n - 1)

    task.executescript("BEGIN IMMEDIATE; INSERT INTO notes VALUES ('task')")
    commit_when_the_request_waits(task)

    serve(view)

    assert (query("SELECT n FROM stock"), query("SELECT text FROM notes")) == ([(4,)], [("task",)])


@pytest.mark.parametrize("task_commits", [True, False], ids=["conflict", "timeout"])
def test_a_get_request_never_overwrites_a_change_that_it_has_not_read(task, task_commits):
    def view(request):
        [(n,)] = read(request)
        for _ in range(2):  # a view may catch the error, and try again
            with pytest.raises(OperationalError, match="locked"), transaction.atomic(DATABASE):
                query("UPDATE stock SET n = %s", n - 1)
        assert connections[DATABASE].connection.in_transaction

    task.executescript("BEGIN IMMEDIATE; UPDATE stock SET n = 9")
    if task_commits:
        commit_when_the_request_waits(task)

    serve(view)

    task.commit()
    assert query("SELECT n FROM stock") == [(9,)]


def test_a_view_that_has_written_holds_the_lock_from_its_start_in_later_requests(task):
    def view(request):
        is_held = holds_the_lock(task)
        query("SELECT random()")  # this could not be repeated after a conflict
        query("INSERT INTO notes VALUES ('seen')")
        return is_held

    def reader(request):
        return read(request) and holds_the_lock(task)

    assert [serve(each) for each in (reader, view, view, reader)] == [False, False, True, False]


def test_a_wrapper_that_the_project_adds_during_a_request_stays(task):
    def log_query(execute, *arguments):
        return execute(*arguments)

    wrappers = connections[DATABASE].execute_wrappers
    before = [*wrappers]

    serve(lambda request: wrappers.append(log_query))  # as a receiver of connection_created does

    assert wrappers == [*before, log_query]


def test_another_error_neither_takes_the_lock_nor_prevents_a_write(task):
    def view(request):
        with pytest.raises(OperationalError, match="no such table"):
            query("SELECT * FROM missing")
        assert not holds_the_lock(task)
        query("UPDATE stock SET n = 4")

    serve(view)

    assert query("SELECT n FROM stock") == [(4,)]


def test_a_get_request_that_fails_after_waiting_is_rolled_back(task):
    def view(request):
        query("INSERT INTO notes VALUES (%s)", read(request)[0][0])
        raise ZeroDivisionError

    task.execute("BEGIN IMMEDIATE")
    commit_when_the_request_waits(task)

    with pytest.raises(ZeroDivisionError):
        serve(view)

    assert query("SELECT text FROM notes") == []


SETTINGS = """
INSTALLED_APPS += ["emq.django"]
MIDDLEWARE.remove("django.middleware.csrf.CsrfViewMiddleware")
DATABASES["default"] |= {"ATOMIC_REQUESTS": True, "OPTIONS": {"timeout": 100}}
"""
URLS = """
from django.contrib.auth.models import Group
from django.http import HttpResponse

def groups(request):
    if (name := request.GET.get("add")) and not Group.objects.filter(name=name).exists():
        Group.objects.create(name=name)
    return HttpResponse(Group.objects.count())

urlpatterns += [path("groups", groups)]
"""
SERVERS = {
    "wsgi": ("manage.py", "runserver", "--noreload"),
    "asgi": ("-m", "uvicorn", "site_.asgi:application", "--port"),
}


@pytest.mark.thorough
@pytest.mark.parametrize("server", SERVERS)
def test_a_real_site_serves_readers_during_a_task_and_loses_no_write(tmp_path, emq_server, server):
    project, (port,) = Project(tmp_path, emq_server, SETTINGS, {"site_/urls.py": URLS}), free_ports(1)
    project.manage("migrate", "auth")

    def status(method="GET", **params):
        with contextlib.suppress(httpx.ConnectError):
            return client.request(method, "/groups", params=params).status_code

    with (
        project.running(*SERVERS[server], str(port)),
        httpx.Client(base_url=f"http://127.0.0.1:{port}", timeout=60, trust_env=False) as client,
        project.database() as task,
        ThreadPoolExecutor(4) as visitors,
    ):
        eventually(status, "the site is served")
        task.execute("BEGIN IMMEDIATE")
        assert (status("GET"), status("HEAD")) == (200, 200)
        task.commit()

        statuses = visitors.map(lambda n: status(["GET", "POST"][n % 2], add=n), range(100))
        assert [*statuses] == [200] * 100
    assert len(project.names()) == 100
