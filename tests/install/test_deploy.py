"""A new operator's way from the wheel to a public bot, on a private server.

The server is a set of private namespaces, which need root, with real Caddy and its local certificate authority.
systemd itself does not run: `systemd-analyze` checks the unit, and a stand-in imitates its account and mounts, but not
its system call filter or restarts. `make test-systemd` covers those.
"""

from __future__ import annotations

import shutil
import subprocess
import sys

import pytest

from tests.install import server
from tests.install.machine import ROOT
from tests.support.requirements import missing


@pytest.fixture
def can_create_a_server():
    lacking = [program for program in server.PROGRAMS if shutil.which(program) is None]
    if not lacking and subprocess.run([*server.UNSHARE, "true"], check=False).returncode:
        lacking.append("the right to create namespaces")
    if lacking:
        missing(", ".join(lacking))


@pytest.mark.usefixtures("can_create_a_server")
@pytest.mark.parametrize("user", [server.USER, "root"])
def test_a_game_started_before_deploying_is_won_in_the_mini_app_over_https(game_wheel, user):
    done = subprocess.run(
        [*server.UNSHARE, sys.executable, "-m", "tests.install.first_deployment", user, game_wheel],
        cwd=ROOT,
        capture_output=True,
        text=True,
        timeout=280,
        check=False,
    )

    assert done.returncode == 0, done.stdout[-1_000:] + done.stderr
