"""The service can read every file that a URL names, or `deploy` refuses by name."""

from __future__ import annotations

import os
import socket
from pathlib import Path
from types import SimpleNamespace

import pytest

from codemojex.cli.deploy.build import Build
from codemojex.cli.deploy.sandbox import design_sandbox
from codemojex.config.env_file import EnvFile
from codemojex.config.settings import Settings
from tests.cli.deploy.conftest import UNIT

POSTGRES, QUEUE = "postgresql://bot@db.example/game?", "rediss://queue.example?"
BUILD = Build.current()


@pytest.fixture
def home(tmp_path, monkeypatch) -> Path:
    """The operator's home folder, with the bot's folder in it. The operator is not root."""
    (tmp_path / "ada/bot").mkdir(parents=True)
    monkeypatch.setenv("HOME", str(tmp_path / "ada"))
    monkeypatch.setattr("codemojex.cli.deploy.sandbox._HIDDEN_FOLDERS", [str(tmp_path)])
    monkeypatch.setattr(os, "geteuid", lambda: 1_000)
    return tmp_path / "ada"


@pytest.fixture
def root(home, monkeypatch) -> None:
    monkeypatch.setattr(os, "geteuid", lambda: 0)


def create(file: Path, mode: int = 0o644, folder_mode: int = 0o700) -> Path:
    file.parent.mkdir(exist_ok=True)
    file.parent.chmod(folder_mode)
    file.touch()
    file.chmod(mode)
    return file


def sandbox_for(home: Path, url: str):
    urls = {"database_url": None, "redis_url": None}
    urls["database_url" if url.startswith("postgres") else "redis_url"] = url
    return design_sandbox(
        EnvFile(home / "bot/.env", ""), Settings(None, codemojex_home=home / "data", **urls), BUILD
    )


@pytest.mark.parametrize(
    "prefix",
    [
        *(
            f"{POSTGRES}{name}="
            for name in ["sslrootcert", "sslcert", "sslkey", "sslcrl", "sslcrldir", "passfile"]
        ),
        *(f"{QUEUE}{name}=" for name in ("ssl_ca_certs", "ssl_certfile", "ssl_keyfile")),
    ],
)
def test_a_named_file_is_visible_and_its_folder_is_not(home, prefix):
    file = home / "bot/my ca.pem"

    for written in ("my%20ca.pem", "../bot/my%20ca.pem", f"{home}/bot/my%20ca.pem"):
        sandbox = sandbox_for(home, prefix + written)

        assert (file in sandbox.readable, file.parent in sandbox.readable) == (True, False)
        assert not sandbox.obstacles


@pytest.mark.parametrize(
    "url", [f"{POSTGRES}sslrootcert=system", f"{POSTGRES}host=db", f"{QUEUE}ssl_keyfile="]
)
def test_a_value_that_is_no_path_shows_nothing(home, url):
    assert sandbox_for(home, url).readable == sandbox_for(home, POSTGRES).readable


def test_every_link_to_a_file_is_visible(home):
    real = create(home / "certs/2027.crl")
    (home / "current.crl").symlink_to("certs/2027.crl")
    (home / "bot/crls").mkdir()
    (home / "bot/crls/0a1b2c3d.r0").symlink_to(home / "current.crl")

    readable = sandbox_for(home, f"{POSTGRES}sslcrldir=crls").readable

    assert set(readable) >= {home / "bot/crls", home / "current.crl", real}


@pytest.mark.parametrize(
    "url", ["unix://{}/valkey.sock", "postgresql:///game?host={}", "postgresql:///game?host=db:1&host={}:2"]
)
def test_a_sockets_folder_is_visible_unless_that_would_open_the_sandbox(home, url):
    assert home / "run" in sandbox_for(home, url.format(home / "run")).readable

    for folder in (home, home.parent):
        sandbox = sandbox_for(home, url.format(folder))
        assert (folder in sandbox.readable, len(sandbox.obstacles)) == (False, 1)


def test_a_socket_outside_the_hidden_folders_needs_nothing(home):
    sandbox = sandbox_for(home, "unix:///valkey.sock")

    assert (sandbox.readable, sandbox.obstacles) == (sandbox_for(home, POSTGRES).readable, [])


def test_a_file_in_the_data_folder_leaves_that_folder_writable(home, root):
    create(home / "data/owner")
    sandbox = sandbox_for(home, f"unix://{create(home / 'data/queue/emq.sock', 0o600)}")

    assert ([path for path in sandbox.readable if "data" in path.parts], sandbox.obstacles) == ([], [])


@pytest.mark.parametrize(
    ("name", "mode", "outcome"),
    [
        ("bot/client.key", 0o600, "given"),
        ("bot/certs/client.key", 0o600, "given"),
        ("bot/client.key", 0o640, "refused"),  # libpq accepts that mode only while root owns the key
        ("shared/client.key", 0o600, "refused"),  # another program may need it
        ("shared/client.key", 0o644, "readable"),  # its private folder is hidden
        (".postgresql/client.key", 0o644, "refused"),  # its private folder is shown whole
    ],
)
def test_root_gives_the_account_only_files_in_the_bots_folder(home, root, name, mode, outcome):
    file = create(home / name, mode)

    sandbox = sandbox_for(home, f"{POSTGRES}sslkey={file}")

    assert sandbox.private_files[1:] == ([file] if outcome == "given" else [])
    assert [str(file) in each and "sslkey" in each for each in sandbox.obstacles] == [True] * (
        outcome == "refused"
    )


def test_root_does_not_give_away_the_target_of_a_link_or_refuse_a_missing_file(home, root):
    (home / "bot/passwords").symlink_to(create(home / "shared/passwords", 0o600))

    sandbox = sandbox_for(home, f"{POSTGRES}passfile=passwords&sslcrl=missing.crl")

    assert (sandbox.private_files[1:], len(sandbox.obstacles)) == ([], 1)


def test_a_file_that_the_accounts_group_can_read_is_accepted(home, root, monkeypatch):
    file = create(home / "shared/client.key", 0o640)
    monkeypatch.setattr("pwd.getpwnam", lambda _: SimpleNamespace(pw_uid=-1, pw_gid=file.stat().st_gid))

    assert sandbox_for(home, f"{POSTGRES}sslkey={file}").obstacles == []


def test_a_file_that_an_earlier_deployment_gave_to_the_account_is_accepted(home, root, monkeypatch):
    file = create(home / "shared/client.key", 0o600)
    monkeypatch.setattr("pwd.getpwnam", lambda _: SimpleNamespace(pw_uid=file.stat().st_uid, pw_gid=65_000))

    assert sandbox_for(home, f"{POSTGRES}sslkey={file}").obstacles == []


@pytest.mark.parametrize(("mode", "obstacle_count"), [(0o755, 1), (0o777, 0)])
def test_the_account_must_be_allowed_to_write_to_a_socket(home, root, monkeypatch, mode, obstacle_count):
    (home / "bot/run").mkdir()
    (home / "bot/run").chmod(0o755)
    monkeypatch.chdir(home / "bot/run")  # an absolute path could be too long for a socket
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind("sock")
    Path("sock").chmod(mode)

    assert len(sandbox_for(home, f"unix://{home}/bot/run/sock").obstacles) == obstacle_count


def test_a_users_whole_runtime_folder_is_never_shown(home, monkeypatch):
    monkeypatch.setattr("codemojex.cli.deploy.sandbox._HIDDEN_FOLDERS", ["/run/user"])

    assert sandbox_for(home, "unix:///run/user/1000/valkey.sock").obstacles
    assert not sandbox_for(home, "unix:///run/user/1000/valkey/valkey.sock").obstacles


def test_a_private_folder_outside_the_hidden_ones_is_an_obstacle(home, root, monkeypatch):
    monkeypatch.setattr("codemojex.cli.deploy.sandbox._HIDDEN_FOLDERS", [])

    assert sandbox_for(home, f"{QUEUE}ssl_ca_certs={create(home / 'private/ca.pem')}").obstacles


@pytest.mark.slow
def test_deploy_refuses_by_name_unless_the_operator_has_edited_the_unit(server):
    server.configure(REDIS_URL="unix:///tmp/valkey.sock")
    before = server.snapshot()

    assert "REDIS_URL names /tmp/valkey.sock" in server.deploy("--yes", code=1)
    assert server.snapshot() == before

    server.machine.locate(Path(f"{UNIT}.d")).mkdir()
    assert "Note: REDIS_URL names /tmp/valkey.sock" in server.deploy("--yes")
