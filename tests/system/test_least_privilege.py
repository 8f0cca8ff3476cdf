"""The game and its tools run with the least-privilege accounts from the deployment guide, on real servers."""

from __future__ import annotations

import re
import uuid
from collections.abc import Iterator
from pathlib import Path

import psycopg
import pytest
from sqlalchemy import make_url

import emq
from codemojex.testing.servers import conninfo
from tests.support import accounts
from tests.support.servers import ServerProcess
from tests.system.deployment import Deployment
from tests.system.messages import HARD_GAME_STARTED

PAGE = (Path(__file__).parents[2] / "docs/operating/deploy.md").read_text("utf-8")
ROLE = re.findall(r"```sql\n(.*?)```", PAGE.partition("## Least-privilege accounts")[2], re.DOTALL)[0]


@pytest.fixture
def queue_url(own_real_server: ServerProcess, queue: str) -> str:
    """The queue server's URL, for the account from the guide."""
    return accounts.create(own_real_server, accounts.GAME, queue=queue)


@pytest.fixture
def role_url(own_postgres_url: str) -> Iterator[str]:
    """The database's URL, for the role from the guide under a unique name."""
    role, url = f"t_{uuid.uuid4().hex}", make_url(own_postgres_url)
    with psycopg.connect(conninfo(url), autocommit=True) as owner:
        for statement in filter(str.strip, ROLE.replace("codemojex_app", role).split(";")):
            owner.execute(statement.encode())
        yield url.set(username=role, password="PASSWORD").render_as_string(hide_password=False)
        owner.execute(f"DROP OWNED BY {role}".encode())
        owner.execute(f"DROP ROLE {role}".encode())


async def _run_one_job(url: str, queue: str) -> None:
    """Run a job with emq's defaults, which uses commands that the game itself may not."""
    async with await emq.connect(url) as conn:
        jobs = emq.Queue(conn, queue)
        await jobs.enqueue(emq.mint("JOB"), b"")
        claim = await jobs.claim(lease_ms=10_000)
        assert claim is not None
        await jobs.extend_lock(claim.id, claim.token, 10_000)
        await jobs.complete(claim.id, claim.token)


async def test_game_and_commands_run_with_least_privilege_accounts(
    short_folder: Path, role_url: str, queue_url: str, queue: str, own_real_server: ServerProcess
) -> None:
    names = {"GUESS_QUEUE": queue, "NOTIFY_QUEUE": f"{queue}.notify"}
    deployment = Deployment(short_folder, role_url, queue_url, names)
    try:
        await deployment.start_telegram()
        up = deployment.start("up")
        ada = await deployment.person("Ada")

        await ada.send("/new hard classic")
        await ada.wait_for_message(HARD_GAME_STARTED)
        await ada.send("🍌🍎🍇🍓🍒🍍")
        await ada.wait_for_message("/600")
        tools = {
            words: deployment.run("tool", "codemojex", *words.split())
            for words in ("doctor", "audit", "player paused", f"queue stats {queue}", f"queue pause {queue}")
        }

        assert {words: tool.wait(60) for words, tool in tools.items()} == dict.fromkeys(tools, 0)
        assert up.stop() == 0
        await _run_one_job(queue_url, names["NOTIFY_QUEUE"])
        refused = accounts.refusals(own_real_server)
        assert refused <= {"info", "config|get"}, "only doctor's optional commands may be refused"
    finally:
        await deployment.close()
