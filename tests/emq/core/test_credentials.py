"""The URL option ``credential_provider``."""

from __future__ import annotations

import asyncio
import re
import subprocess
import sys
import threading
import traceback
from collections.abc import Iterator
from pathlib import Path
from types import ModuleType, SimpleNamespace

import pytest
from redis import CredentialProvider

import emq
from emq.connection import credentials
from emq.connection.urls import parse_url
from emq.errors import HandshakeRefused, MalformedUrl, Unreachable
from tests.emq.core.tls_servers import TOPOLOGIES, deployed
from tests.support.log_events import records
from tests.support.servers import Kind, ServerProcess
from tests.support.waiting import until

TOKEN = "s3cret-token"
PATH = "tokens:provider"
SOURCE = f"import redis\nprovider = redis.UsernamePasswordCredentialProvider('app', {TOKEN!r})\n"


class Provider(CredentialProvider):
    """Returns or raises its ``answer``, once ``may_answer`` is set."""

    def __init__(self) -> None:
        self.answer: object = ("app", TOKEN)
        self.threads: list[threading.Thread] = []
        self.may_answer = threading.Event()
        self.may_answer.set()

    def get_credentials(self):
        may_answer = self.may_answer
        self.threads.append(threading.current_thread())
        may_answer.wait(90)
        if isinstance(self.answer, BaseException):
            raise self.answer
        return self.answer


@pytest.fixture
def provider(monkeypatch: pytest.MonkeyPatch) -> Iterator[Provider]:
    module = ModuleType("tokens")
    module.__file__, module.provider, module.Provider, module.token = __file__, Provider(), Provider, TOKEN
    monkeypatch.setitem(sys.modules, "tokens", module)
    monkeypatch.setattr(credentials, "_calls", {})
    yield module.provider
    module.provider.may_answer.set()


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """The working directory, which is not in ``sys.path``."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "path", [entry for entry in sys.path if entry])
    yield tmp_path
    sys.modules.pop("tokens", None)


@pytest.fixture
def server(short_folder: Path) -> Iterator[ServerProcess]:
    server = ServerProcess(Kind.VALKEY, short_folder).start()
    set_token(server, TOKEN)
    yield server
    server.kill()


@pytest.fixture
def url(server: ServerProcess) -> str:
    return f"{server.url}&credential_provider={PATH}"


def set_token(server: ServerProcess, token: str) -> None:
    server.command("ACL", "SETUSER", "app", "on", "resetpass", f">{token}", "~*", "&*", "+@all")
    server.command("CLIENT", "KILL", "USER", "app")


async def user_at(url: str) -> bytes:
    async with emq.connect(url) as conn:
        return await conn.command("ACL", "WHOAMI")


def shown(error: BaseException) -> str:
    return "".join(traceback.format_exception(error))


@pytest.mark.parametrize("protocol", [2, 3])
async def test_each_new_connection_asks_the_provider_in_another_thread(server, url, provider, protocol):
    async with emq.connect(f"{url}&protocol={protocol}") as conn:
        provider.answer = ("app", "renewed")
        set_token(server, "renewed")

        assert await conn.command("ACL", "WHOAMI") == b"app"

    assert len(provider.threads) == 2
    assert threading.current_thread() not in provider.threads


@pytest.mark.slow
@pytest.mark.parametrize("topology", TOPOLOGIES)
async def test_the_provider_serves_every_kind_of_deployment(short_folder, provider, topology):
    with deployed(topology, short_folder) as tls:
        set_token(tls.primary, TOKEN)

        assert await user_at(tls.url(credential_provider=PATH)) == b"app"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("answer", "username"), [((TOKEN,), "app"), ([None, TOKEN.encode()], "app"), (("app", TOKEN), "other")]
)
async def test_the_url_s_user_name_applies_if_the_provider_has_none(url, provider, answer, username):
    provider.answer = answer

    assert await user_at(f"{url}&username={username}") == b"app"


@pytest.mark.parametrize("text", ["", "tokens", "tokens:", ":provider", "a/b.py:provider", ".a:b", "a:b()"])
def test_a_malformed_path_is_refused(text):
    with pytest.raises(MalformedUrl, match="MODULE:NAME"):
        parse_url(f"redis://host?credential_provider={text}")


def test_a_password_beside_a_provider_is_refused():
    with pytest.raises(MalformedUrl, match="both a password and a credential_provider"):
        parse_url(f"redis://:{TOKEN}@host?credential_provider={PATH}")


async def test_the_provider_is_imported_only_to_connect_and_may_be_in_the_working_directory(url, project):
    (project / "tokens.py").write_text(SOURCE)

    emq.App(url)
    assert "tokens" not in sys.modules

    assert await user_at(url) == b"app"


@pytest.mark.slow
async def test_the_import_has_a_deadline_of_its_own(project, monkeypatch):
    gate = threading.Event()
    monkeypatch.setitem(sys.modules, "gate", gate)
    monkeypatch.setattr(credentials, "IMPORT_TIMEOUT_S", 0.01)
    (project / "tokens.py").write_text(f"import sys\nsys.modules['gate'].wait(90)\n{SOURCE}")

    with pytest.raises(Unreachable, match=r"not imported within 0\.01 s"):
        await credentials.fetch_credentials(PATH, 60)

    monkeypatch.setattr(credentials, "IMPORT_TIMEOUT_S", 60)
    gate.set()
    assert await credentials.fetch_credentials(PATH, 60) == ("app", TOKEN)


@pytest.mark.slow
def test_the_provider_s_module_may_enqueue_while_it_is_imported(url, project):
    enqueue = f"with emq.sync.Producer({url!r}) as p: verdict = p.queue('q').enqueue(emq.mint('JOB'), b'')"
    (project / "tokens.py").write_text(f"{SOURCE}import emq\n{enqueue}\n")
    sys.path.append(str(project))

    import tokens

    assert tokens.verdict is emq.ENQUEUED


@pytest.mark.parametrize(
    ("path", "reason"),
    [
        ("no_such_package.tokens:provider", "module no_such_package is not installed"),
        ("tokens:other", "does not define other"),
        ("tokens:Provider", "must be an instance of redis.CredentialProvider, not a class"),
        ("tokens:token", "must be an instance of redis.CredentialProvider, not a str"),
    ],
)
async def test_a_path_without_a_provider_is_not_retried(valkey_url, provider, path, reason):
    with pytest.raises(MalformedUrl, match=reason) as refused:
        await emq.connect(f"{valkey_url}&credential_provider={path}", within_s=60)

    assert TOKEN not in shown(refused.value)


@pytest.mark.parametrize(
    ("answer", "reason"),
    [
        (RuntimeError(TOKEN), r"raised RuntimeError at .*test_credentials\.py, line"),
        (MalformedUrl(TOKEN), "raised MalformedUrl"),
        (SystemExit(TOKEN), "raised SystemExit"),
        (TOKEN, "its str is neither"),
        (("app", TOKEN, TOKEN), "its tuple is neither"),
        ((TOKEN, None), "its tuple is neither"),
    ],
)
async def test_a_failing_provider_is_named_but_never_quoted(valkey_url, provider, answer, reason):
    provider.answer = answer

    with pytest.raises(Unreachable, match=f"{PATH}.*{reason}") as failed:
        await emq.connect(f"{valkey_url}&credential_provider={PATH}")

    assert TOKEN not in shown(failed.value)


@pytest.mark.slow
async def test_a_provider_that_raises_is_retried(url, provider, caplog):
    provider.answer = OSError(TOKEN)
    connecting = asyncio.create_task(emq.connect(url, within_s=None))
    await until(lambda: records(caplog, "emq.server.unavailable"))

    provider.answer = ("app", TOKEN)

    await (await connecting).close()
    assert "raised OSError" in caplog.text
    assert TOKEN not in caplog.text


@pytest.mark.slow
async def test_a_provider_that_hangs_is_called_again_but_ever_less_often(provider, monkeypatch):
    async def fail_at(seconds: float, calls: int) -> None:
        clock.monotonic = lambda: seconds
        with pytest.raises(Unreachable, match=f"{PATH} did not return within 0.01 s"):
            await credentials.fetch_credentials(PATH, 0.01)
        assert len(credentials._calls[credentials._ask, PATH]) == calls

    monkeypatch.setattr(credentials, "time", clock := SimpleNamespace())
    (hang := provider.may_answer).clear()
    for seconds, calls in [(0, 1), (0.009, 1), (0.011, 2), (0.03, 2), (0.032, 3)]:
        await fail_at(seconds, calls)
    await until(lambda: len(provider.threads) == 3)

    provider.may_answer, clock.monotonic = threading.Event(), lambda: 1_000
    provider.may_answer.set()

    assert await credentials.fetch_credentials(PATH, 60) == ("app", TOKEN)
    hang.set()


async def test_connections_that_open_together_share_one_call(provider):
    provider.may_answer.clear()
    fetches = [asyncio.create_task(credentials.fetch_credentials(PATH, 60)) for _ in range(20)]
    await until(lambda: provider.threads)

    provider.may_answer.set()

    assert await asyncio.gather(*fetches) == [("app", TOKEN)] * 20
    assert len(provider.threads) == 1


@pytest.mark.slow
async def test_an_expired_token_is_refused_with_advice(server):
    with pytest.raises(HandshakeRefused, match=r"WRONGPASS.*credential_provider"):
        await emq.connect(f"{server.url}&username=app&password=expired")


SDK_LIKE_PROVIDER = """
import subprocess, sys
from redis import UsernamePasswordCredentialProvider

subprocess.run([sys.executable, "-S", "-c", ""])
provider = UsernamePasswordCredentialProvider("default", "any")
"""


@pytest.mark.thorough
@pytest.mark.parametrize("follows_recipe", [True, False])
def test_under_gevent_a_provider_that_starts_a_subprocess_works_if_imported_at_startup(
    valkey_url, queue, tmp_path, follows_recipe
):
    pytest.importorskip("gevent")
    manual = (Path(emq.__file__).parents[1] / "docs/emq/hosting.md").read_text()
    imports = re.search(r"# letters.py\n(.*?)app = .*credential_provider", manual, re.DOTALL)[1]
    (tmp_path / "tokens.py").write_text(SDK_LIKE_PROVIDER)
    program = f"""
from gevent import monkey; monkey.patch_all()
{imports if follows_recipe else "import emq"}
emq.App("{valkey_url}&credential_provider=tokens:provider").task(queue="{queue}")(lambda: None).enqueue()
"""

    run = subprocess.run(
        [sys.executable, "-c", program], cwd=tmp_path, capture_output=True, text=True, check=False
    )

    assert run.returncode == (not follows_recipe), run.stderr
    assert follows_recipe or "Under gevent, import its module" in run.stderr
