"""`codemojex deploy` makes the settings file private, and checks it as the service will read it."""

from __future__ import annotations

import pytest

pytestmark = pytest.mark.slow


def test_other_users_lose_their_access_once_the_plan_is_confirmed(server):
    server.deploy("--yes")  # so that the next run has nothing to write
    (file := server.folder / ".env").chmod(0o664)

    server.deploy(code=1)
    assert file.stat().st_mode & 0o777 == 0o664
    server.deploy("--yes")
    assert file.stat().st_mode & 0o777 == 0o600


def test_a_reference_that_only_this_shell_can_resolve_is_refused(server):
    server.configure(GUESS_QUEUE="cm${SUFFIX}")

    message = server.deploy("--yes", code=1, SUFFIX="")

    assert ("GUESS_QUEUE" in message, "this shell's variables" in message) == (True, True)
