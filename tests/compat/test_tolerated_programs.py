"""Programs that look mistaken, but work with 0.7.0. A check that gives a friendlier error must not refuse them."""

from __future__ import annotations

import os
import subprocess
import sys
from itertools import product

import pytest

from emq.connection.redis_py import IGNORES_LONE_CERTIFICATE
from tests.emq.core.tls_servers import deployed
from tests.support import releases

MIDDLEWARE_PASSES_A_SESSION = """
import asyncio, sys
import emq

async def with_session(job, call_next):
    return await call_next(job, "session")

async def handle(job, session): ...

async def main():
    async with emq.connect(sys.argv[1]) as conn:
        mail, options = conn.queue("mail"), emq.WorkerOptions(middleware=[with_session])
        for handler in ({"handler": handle}, {"batch": handle}):
            await mail.enqueue(emq.mint("JOB"), "")
            worker = emq.Worker(mail, **handler, options=options)
            await worker.run(until_empty=True)
            assert worker.stats.completed == 1

asyncio.run(main())
"""

TEST_PATCHES_DJANGO_S_CLASS = """
import sys
from unittest import mock
import django
from django.conf import settings

backend = {"BACKEND": "emq.django.EmqBackend", "OPTIONS": {"URL": sys.argv[1]}}
settings.configure(INSTALLED_APPS=["emq.django"], TASKS={"default": backend})
django.setup()
import emq
from emq.django.framework import base

@base.task
def send(to): ...

for autospec in (None, True):
    with mock.patch.object(base.Task, "using", autospec=autospec) as using:
        send.using(priority=5).enqueue("Ada")
    using.assert_called_once_with(*[send] * bool(autospec), priority=5)
    using.return_value.enqueue.assert_called_once_with("Ada")
assert emq.sync.Producer(sys.argv[1]).queue("default").counts().waiting == 0
assert send.using(priority=5).priority == 5
"""

ENQUEUES = """
import sys
import emq

assert emq.sync.Producer(sys.argv[1]).queue("mail").enqueue(emq.mint("JOB"), "") is emq.ENQUEUED
"""

RELEASES = {"0.7.0": releases.VERSION_0_7, "working tree": releases.NEW}


def run(release, program, url, folder):
    # These programs need only emq's source. `require` also wants the pinned build tools, which test-lowest lacks.
    if not release.root.is_dir():
        releases.require(release)
    (folder / "program.py").write_text(program)
    path = os.pathsep.join([str(release.root), os.environ.get("PYTHONPATH", "")])
    done = subprocess.run(
        [sys.executable, "program.py", url],
        cwd=folder,
        env=os.environ | {"PYTHONPATH": path},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr


@pytest.mark.parametrize("release", ["working tree", pytest.param("0.7.0", marks=pytest.mark.thorough)])
@pytest.mark.parametrize(
    "program", [MIDDLEWARE_PASSES_A_SESSION, TEST_PATCHES_DJANGO_S_CLASS], ids=["middleware", "Django"]
)
def test_a_program_passes(release, program, emq_server, tmp_path):
    run(RELEASES[release], program, emq_server, tmp_path)


@pytest.mark.thorough
def test_half_of_a_client_certificate_is_ignored_wherever_0_7_0_ignored_it(short_folder):
    with deployed("server", short_folder) as tls:
        key = tls.url(ssl_keyfile=tls.certificate.with_suffix(".key"))
        certificate = tls.url(ssl_certfile=tls.certificate.with_suffix(".crt"))
        cases = (
            product(RELEASES.values(), [key, certificate])
            if IGNORES_LONE_CERTIFICATE
            else [(releases.NEW, key)]
        )
        for release, url in cases:
            run(release, ENQUEUES, url, short_folder)
