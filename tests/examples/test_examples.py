"""Each example runs as its README says, against a private queue server."""

from __future__ import annotations

import contextlib
import os
import re
import shutil
import signal
import subprocess
import sys
import sysconfig
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import httpx
import pytest

from tests.support.ports import free_ports
from tests.support.requirements import require_program
from tests.support.waiting import eventually

EXAMPLES = Path(__file__).parents[2] / "examples"
ADDRESS = re.compile(r"http://127\.0\.0\.1:\d+")


class Shell:
    """Runs Python in an empty folder, with the examples importable."""

    def __init__(self, folder: Path, url: str) -> None:
        self.folder = folder
        self.env = os.environ | {"REDIS_URL": url, "PYTHONPATH": str(EXAMPLES), "HOME": str(folder)}
        self.env["STAFF_PASSWORD"] = "open sesame"

    def run(self, *words: str | Path) -> list[str]:
        """Run a command to its end, and return the lines that it printed."""
        command = [sys.executable, *words]
        done = subprocess.run(
            command, cwd=self.folder, env=self.env, capture_output=True, text=True, timeout=200
        )
        assert done.returncode == 0, done.stderr
        return done.stdout.splitlines()

    @contextlib.contextmanager
    def serve(self, *words: str) -> Iterator[httpx.Client]:
        """Start a web server and yield a client for it. It must then shut down cleanly on SIGTERM."""
        log = self.folder / "server.log"
        with log.open("w") as output:
            command = [sys.executable, "-m", *words]
            server = subprocess.Popen(command, cwd=self.folder, env=self.env, stdout=output, stderr=output)
        try:
            eventually(lambda: server.poll() is not None or bool(ADDRESS.search(log.read_text())))
            assert server.poll() is None, log.read_text()
            with httpx.Client(
                base_url=ADDRESS.findall(log.read_text())[0], timeout=100, trust_env=False
            ) as client:
                yield client
        finally:
            server.terminate()
            try:
                server.wait(60)
            finally:
                server.kill()
        assert not re.search("Traceback|ERROR|CRITICAL", log.read_text()), log.read_text()


@pytest.fixture
def shell(tmp_path: Path, emq_server: str) -> Shell:
    return Shell(tmp_path, emq_server)


@pytest.mark.parametrize(
    ("script", "output"),
    [
        ("flow.py", ["13 words"]),
        ("resent_burst.py", ["400 duplicate, 600 enqueued", "1000 invoices for 1000 customers"]),
        (
            "cpu_bound.py",
            [
                "below 1000000000000: the task took longer than 2000 ms, so its process was killed",
                "below 10000: 1229 primes",
            ],
        ),
    ],
    ids=["flow", "resent_burst", "cpu_bound"],
)
def test_example_script_prints_its_result(shell: Shell, script: str, output: list[str]) -> None:
    assert shell.run("-W", "error", EXAMPLES / script) == output


def assert_console_needs_its_password(client: httpx.Client, queue: str, text: str) -> None:
    url = f"/jobs/queue/{queue}/completed"
    assert [client.get(url, auth=auth).status_code for auth in (None, ("ada", ""), ("ada", "x"))] == [401] * 3
    assert text in client.get(url, auth=("ada", "open sesame")).text


def test_flask_under_gunicorn_enqueues_and_shows_the_result(shell: Shell) -> None:
    with shell.serve(
        "gunicorn", "flask_app:web", "--bind", "127.0.0.1:0", "--workers", "2", "--preload"
    ) as client:
        id = client.post("/letters", data={"to": "Ada"}).json()["id"]
        shell.run("-m", "emq", "work", "flask_app:app", "--until-empty")

        assert client.get(f"/letters/{id}").json() == {"to": "Ada", "is_sent": True}
        assert client.get("/letters/123").status_code == 404
        assert_console_needs_its_password(client, "default", "letter_id")


def test_fastapi_returns_the_typed_result_of_a_task(shell: Shell) -> None:
    command = [sys.executable, "-m", "emq", "work", "fastapi_app:app"]
    with subprocess.Popen(command, cwd=shell.folder, env=shell.env) as worker:
        try:
            with shell.serve("uvicorn", "fastapi_app:web", "--host", "127.0.0.1", "--port", "0") as client:
                receipts = [
                    client.post("/orders", json={"item": "tea", "quantity": n}).json() for n in (2, 3)
                ]
                assert_console_needs_its_password(client, "orders", "tea")
        finally:
            worker.terminate()

    assert receipts == [{"item": "tea", "total_ordered": 2}, {"item": "tea", "total_ordered": 5}]


@pytest.fixture
def shop(shell: Shell) -> Shell:
    """A shell in an unchanged copy of the Django project. `make test-env KIND=django` repeats its tests on Django 6."""
    shutil.copytree(EXAMPLES / "django_shop", shell.folder, dirs_exist_ok=True)
    shell.env.pop("PGDATABASE", None)
    return shell


def test_django_guide_quotes_the_project() -> None:
    source = "".join(file.read_text() for file in (EXAMPLES / "django_shop").rglob("*.py"))
    blocks = re.findall(
        r"```python\n# [\w/]+\.py\n(.*?)```", (EXAMPLES.parent / "docs/emq/django.md").read_text(), re.S
    )

    assert len(blocks) >= 4
    assert [line for block in blocks for line in block.splitlines() if line not in source] == []


EXPORT_ERRORS_TEST = """
from shop.tasks import export_emails, nightly_report

def test_unknown_and_failed_exports(db, client, run_tasks, monkeypatch):
    monkeypatch.setattr("shop.tasks.User", None)
    for id in ("unknown", nightly_report.enqueue().id):
        assert client.get(f"/exports/{id}").status_code == 404
    failing = export_emails.enqueue()
    run_tasks()
    assert client.get(f"/exports/{failing.id}").json() == {"status": "FAILED", "emails": None}
"""


def test_django_project_passes_its_own_tests(shop: Shell) -> None:
    shop.env["PYTEST_DISABLE_PLUGIN_AUTOLOAD"] = "1"

    (shop.folder / "test_errors.py").write_text(EXPORT_ERRORS_TEST)
    plugins = ("-p", "pytest_django.plugin", "-p", "pytest_asyncio.plugin")

    assert (
        "6 passed"
        in shop.run("-W", "error::DeprecationWarning:pytest_asyncio.plugin", "-m", "pytest", *plugins)[-1]
    )


CACHE_SETTINGS = """
CACHES = {"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": os.environ["REDIS_URL"]}}
TASKS["default"]["OPTIONS"]["OUTBOX"] = False  # it would restore the job
"""

ENQUEUE_AND_CLEAR = """
from django.core.cache import cache
from shop.tasks import nightly_report

nightly_report.enqueue()
cache.clear()
"""


def test_django_jobs_survive_a_cleared_cache(shop: Shell) -> None:
    with (shop.folder / "shop/settings.py").open("a") as settings:
        settings.write(CACHE_SETTINGS)
    shop.run("manage.py", "check", "--fail-level", "DEBUG")
    shop.run("manage.py", "migrate")
    shop.run("manage.py", "shell", "-c", ENQUEUE_AND_CLEAR)

    assert "Subject: Nightly report" in shop.run("manage.py", "emq_worker", "--until-empty")


def test_django_refuses_a_cache_in_the_queues_database_until_the_check_is_silenced(shop: Shell) -> None:
    with (shop.folder / "shop/settings.py").open("a") as settings:
        settings.write(CACHE_SETTINGS + 'del TASKS["default"]["OPTIONS"]["DB"]\n')

    for words in (["check"], ["emq_worker"], ["emq_worker", "--skip-checks"]):
        command = [sys.executable, "manage.py", *words]
        done = subprocess.run(
            command, cwd=shop.folder, env=shop.env, capture_output=True, text=True, timeout=100
        )
        assert (done.returncode, "add 'emq.E009' to SILENCED" in done.stderr) == (1, True), done.stderr

    with (shop.folder / "shop/settings.py").open("a") as settings:
        settings.write('SILENCED_SYSTEM_CHECKS = ["emq.E009"]')
    shop.run("manage.py", "emq_worker", "--until-empty")


def test_django_enqueues_on_commit_under_each_gunicorn_worker_class(shop: Shell) -> None:
    pytest.importorskip("gevent")
    shop.run("manage.py", "migrate")
    addresses = []

    for number, flags in enumerate(["-k sync --workers 2 --preload", "-k gthread --threads 4", "-k gevent"]):
        forms = [{"email": f"user{number}-{n}@example.org"} for n in range(8)]
        with shop.serve("gunicorn", "shop.wsgi", "--bind", "127.0.0.1:0", *flags.split()) as client:
            with ThreadPoolExecutor(4) as threads:
                replies = list(threads.map(lambda form: client.post("/signup", data=form), forms))
            assert [reply.status_code for reply in replies] == [201] * len(forms), flags
            # A repeated signup fails and is rolled back, so it enqueues nothing.
            assert client.post("/signup", data=forms[0]).status_code == 500
            assert '<progress max="100" value="0">' in client.post("/exports", follow_redirects=True).text
        addresses += [f"To: {form['email']}" for form in forms]

    printed = shop.run("manage.py", "emq_worker", "--until-empty")
    assert sorted(line for line in printed if line.startswith("To: ")) == addresses


EAGER_APP = """
import os
from flask_app import send, web

send.enqueue(1), send.enqueue(2)
web.post("/pid")(lambda: {"pid": os.getpid(), "duplicate": send.enqueue(3).duplicate})
"""


@pytest.mark.parametrize("server", ["gunicorn", "uwsgi"])
def test_flask_that_enqueues_at_import_works_in_every_forked_process(shell: Shell, server: str) -> None:
    (shell.folder / "eager.py").write_text(EAGER_APP)
    (port,) = free_ports(1)
    if server == "gunicorn":
        words = [
            sys.executable,
            "-m",
            "gunicorn",
            "eager:web",
            "--preload",
            "-w4",
            f"--bind=127.0.0.1:{port}",
        ]
    else:  # Debian's uWSGI embeds the system's Python, which must be able to import this environment's packages
        words = [
            require_program("uwsgi_python3"),
            "--master",
            "--processes=4",
            "--module=eager:web",
            "--die-on-term",
        ]
        words += [f"--http-socket=127.0.0.1:{port}", "--need-app", "--worker-reload-mercy=600"]
        shell.env["PYTHONPATH"] = os.pathsep.join(
            [str(EXAMPLES), str(EXAMPLES.parent), sysconfig.get_path("purelib")]
        )
    client = httpx.Client(
        base_url=f"http://127.0.0.1:{port}", headers={"Connection": "close"}, timeout=60, trust_env=False
    )
    replies = []

    def all_have_replied() -> bool:
        assert process.poll() is None
        with contextlib.suppress(httpx.ConnectError), ThreadPoolExecutor(8) as threads:
            replies.extend(threads.map(lambda _: client.post("/pid").json(), range(40)))
        return len({reply["pid"] for reply in replies}) == 4

    with client, subprocess.Popen(words, cwd=shell.folder, env=shell.env, start_new_session=True) as process:
        try:
            eventually(all_have_replied)
            process.terminate()
            assert process.wait(60) == 0
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)

    assert not any(reply["duplicate"] for reply in replies)
