"""Domains and paths, as people write them, reach Caddy and systemd unchanged."""

from __future__ import annotations

import os
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import pytest

from codemojex.cli.deploy.build import Build
from codemojex.cli.deploy.caddy import Caddyfile
from codemojex.cli.deploy.domain import parse_domain
from codemojex.cli.deploy.sandbox import Sandbox, design_sandbox
from codemojex.cli.deploy.unit import on_trial, read_builds, render_unit
from codemojex.config.env_file import EnvFile
from codemojex.config.errors import CommandError
from codemojex.config.settings import Settings
from tests.support.requirements import require_program

BUILD = Build.current()


@pytest.mark.parametrize(
    ("text", "host"),
    [
        (" Play.Example.org.\r\n", "play.example.org"),
        ("https://play.example.org:443/", "play.example.org"),
        ("“http://example.org/?from=mail”", "example.org"),
        ("игра.рф", "xn--80afo7a.xn--p1ai"),
        ("straße.de", "xn--strae-oqa.de"),
    ],
)
def test_parse_domain_accepts_pasted_and_internationalized_names(text, host):
    assert parse_domain(text) == host


@pytest.mark.parametrize(
    "text",
    [
        *(
            "localhost",
            "203.0.113.5",
            "[::1]",
            "*.example.org",
            "example..org",
            "a_b.example.org",
            "[",
            "a." * 200,
        ),
        *("example.org:8443", "example.org/play", "ada@example.org", "ftp://example.org", "a.org {\n}"),
    ],
    ids=lambda text: text[:20],
)
def test_parse_domain_rejects_what_caddy_could_not_certify(text):
    with pytest.raises(CommandError, match="--domain"):
        parse_domain(text)


def test_the_documented_caddy_site_is_the_one_that_deploy_writes():
    text = Caddyfile("codemojex", "").with_site("example.org", ("127.0.0.1", 8090), ("127.0.0.1", 8080))
    site = "".join(text.splitlines(keepends=True)[1:-1])

    assert site in (Path(__file__).parents[3] / "docs/operating/deploy.md").read_text("utf-8")


@pytest.mark.slow
def test_systemd_reads_back_unusual_paths(tmp_path):
    require_program("systemd-analyze")
    folder = Path("""/home/ada/Ada's "бот": 100%h \\n; """)
    unit = tmp_path / "odd.service"
    unit.write_text(
        render_unit(
            7, folder / ".env", Sandbox("codemojex", True, [folder / ".env"], [folder / "data"]), BUILD
        )
    )

    dump = subprocess.run(
        ["systemd-analyze", "verify", "--man=no", unit],
        env=os.environ | {"SYSTEMD_LOG_LEVEL": "debug"},
        capture_output=True,
        text=True,
        timeout=60,
        check=True,
    ).stdout

    assert f"WorkingDirectory: {folder}\n" in dump
    assert f"BindReadOnlyPaths: -{folder}/.env:{folder}/.env:rbind\n" in dump
    assert f"BindPaths: -{folder}/data:{folder}/data:rbind\n" in dump
    assert "TemporaryFileSystem: /root:ro\n" in dump
    assert "ProtectHome: no\n" in dump


@pytest.mark.parametrize("folder", ["/opt/bot", "/home/ада/100% my bot"])
def test_a_units_builds_are_read_back(folder):
    deployed, previous = Path(folder, "new/bin/python"), Path(folder, "old/bin/python")
    sandbox = Sandbox("codemojex", True, [], [Path("/data")])

    text = render_unit(7, Path("/bot/.env"), sandbox, replace(BUILD, python=deployed), previous)

    assert read_builds(text) == (deployed, previous, False)
    assert read_builds(on_trial(text)) == (deployed, previous, True)


def test_a_path_cannot_add_lines_to_the_unit():
    with pytest.raises(CommandError, match="printable"):
        render_unit(7, Path("/home/ada/bot\nUser=root/.env"), Sandbox("ada", False, [], []), BUILD)


def test_the_sandbox_shows_every_link_to_the_interpreter_and_the_secret_files(tmp_path, monkeypatch):
    links = [tmp_path / name / "python" for name in ("venv", "shims", "versions")]
    for link, target in zip(links, ["../shims/python", links[2], sys.executable], strict=True):
        link.parent.mkdir()
        link.symlink_to(target)
    monkeypatch.setattr(sys, "executable", str(links[0]))
    monkeypatch.setattr("codemojex.cli.deploy.sandbox._HIDDEN_FOLDERS", [tmp_path])
    (tmp_path / "token").write_text("7:token")
    file = EnvFile(tmp_path / ".env", f"TELEGRAM_TOKEN_FILE={tmp_path}/token\n")

    sandbox = design_sandbox(
        file, Settings(None, codemojex_home=tmp_path / "data", database_url=None), Build.current()
    )

    assert set(sandbox.readable) >= {links[1].parent, links[2].parent, tmp_path / "token", file.path}
    assert sandbox.writable == [tmp_path / "data"]


def test_root_gives_the_service_no_folder_that_holds_other_files(tmp_path, monkeypatch):
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    settings = Settings(None, codemojex_home=tmp_path / "data", backup_dir=tmp_path / "backups")
    file = EnvFile(tmp_path / ".env", "")
    (tmp_path / "backups").mkdir()
    (tmp_path / "backups/Mon.backup").touch()
    assert design_sandbox(file, settings, BUILD).account == "codemojex"

    (tmp_path / "backups/shadow.bak").touch()
    with pytest.raises(CommandError, match="other files"):
        design_sandbox(file, settings, BUILD)
