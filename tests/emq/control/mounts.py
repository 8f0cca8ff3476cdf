"""Small sites that mount the console at /staff/jobs, as users write them. Each runs under its usual server."""

from __future__ import annotations

import contextlib
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from datetime import timedelta
from pathlib import Path

import emq
from tests.emq.django.new_project import Project
from tests.support.waiting import eventually

FRAMEWORKS = ("fastapi", "flask", "django")
PREFIXES = {"fastapi": "/staff/jobs", "flask": "/staff/jobs", "django": "/admin/jobs"}

_APP = """
import emq

app = emq.App()
ROLES = {"reader": "read", "writer": "write"}
"""

_FASTAPI = """
from fastapi import FastAPI, Response

web = FastAPI()
web.mount("/staff/jobs", emq.console.asgi(app, access=lambda request: ROLES.get(request.cookies.get("user"))))

@web.get("/login/{user}")
def log_in(user: str, response: Response):
    response.set_cookie("user", user)
"""

_FLASK = """
from flask import Flask, session
from flask_wtf import CSRFProtect

web = Flask(__name__)
web.secret_key = "test"
CSRFProtect(web)
console = emq.console.blueprint(app, access=lambda request: ROLES.get(session.get("user")))
web.register_blueprint(console, url_prefix="/staff/jobs")

@web.get("/login/<user>")
def log_in(user):
    session["user"] = user
    return "ok"
"""

_DJANGO_SETTINGS = """
INSTALLED_APPS += ["emq.django"]
TASKS = {"default": {"BACKEND": "emq.django.EmqBackend", "OPTIONS": {"OUTBOX": False}}}
DATABASES["default"]["ATOMIC_REQUESTS"] = True
MIDDLEWARE += ["django.contrib.auth.middleware.LoginRequiredMiddleware"]
"""

_DJANGO_URLS = """
import emq.django
from django.contrib import auth
from django.contrib.auth.decorators import login_not_required
from django.http import HttpResponse

@login_not_required
def log_in(request, user):
    auth.login(request, auth.get_user_model().objects.get(username=user))
    return HttpResponse("ok")

urlpatterns = [path("admin/jobs/", emq.django.console.urls()), path("login/<user>", log_in), *urlpatterns]
"""

_DJANGO_USERS = """
from django.contrib.auth.models import Permission, User

users = {"reader": "view_job", "writer": "change_job", "stranger": "view_user", "customer": "change_job"}
for name, permission in users.items():
    user = User.objects.create(username=name, is_staff=name != "customer")
    user.user_permissions.add(Permission.objects.get(codename=permission))
"""


async def send_receipts(url: str, queue: str) -> None:
    """Complete six jobs of a task with a history. Three of them are for ada@example.org."""
    app = emq.App(url)

    @app.task(queue=queue, name="send_receipt", history=timedelta(days=30))
    async def send_receipt(to: str, order: int) -> str:
        return f"250 OK, queued as {order * 7_919:X}"

    names = ("ada", "bo", "ada", "cy", "ada", "bo")
    with contextlib.closing(app._producer):
        for order, name in enumerate(names, 1_147):
            await send_receipt.using(lane="acme").aenqueue(f"{name}@example.org", order)
    async with emq.connect(url) as conn:
        await emq.Worker(conn.queue(queue), emq.tasks(app)).run(until_empty=True)


def django_project(folder: Path, url: str) -> Project:
    """Create a project with the console, and the users reader, writer, stranger and customer, who is not staff."""
    project = Project(folder, url, _DJANGO_SETTINGS, {"site_/urls.py": _DJANGO_URLS})
    project.manage("migrate")
    project.shell(_DJANGO_USERS)
    return project


@contextlib.contextmanager
def serve(framework: str, folder: Path, url: str, *flags: str) -> Iterator[str]:
    """Run a site in two processes, and yield its origin. ``/login/reader`` and ``/login/writer`` log in."""
    gunicorn = ("gunicorn", "--bind", "127.0.0.1:0", "--workers", "2", *flags)
    if framework == "django":
        django_project(folder, url)
        command = (*gunicorn, "site_.wsgi")
    elif framework == "flask":
        (folder / "shop.py").write_text(_APP + _FLASK)
        command = (*gunicorn, "shop:web")
    else:
        (folder / "shop.py").write_text(_APP + _FASTAPI)
        command = ("uvicorn", "shop:web", "--port", "0", "--workers", "2", *flags)
    log, address = folder / "server.log", re.compile(r"http://127\.0\.0\.1:[1-9]\d*")
    with log.open("w") as output:
        env = os.environ | {"REDIS_URL": url}
        server = subprocess.Popen(
            [sys.executable, "-m", *command], cwd=folder, env=env, stdout=output, stderr=output
        )
    try:
        started = "startup complete" if framework == "fastapi" else "Booting worker"
        eventually(lambda: server.poll() is not None or log.read_text().count(started) == 2)
        assert server.poll() is None, log.read_text()
        yield address.findall(log.read_text())[0]
    finally:
        server.terminate()
        try:
            server.wait(60)
        finally:
            server.kill()
    assert "Traceback" not in log.read_text(), log.read_text()
