"""The installed packages match the pins, and a known vulnerability fails the build."""

from __future__ import annotations

import json
import os
import re
import runpy
import subprocess
import sys
import threading
import tomllib
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from importlib.metadata import distributions
from itertools import chain
from pathlib import Path

import pytest
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

import emq

ROOT = Path(__file__).parents[2]
FILES = [ROOT / "requirements.txt", ROOT / "requirements-dev.txt"]
# Packaging tools and the packages under test, which are not pinned.
UNPINNED = {"pip", "setuptools", "wheel", "codemojex", "emq"}
OPTIONAL = runpy.run_path(str(ROOT / "packaging/install.py"))["OPTIONAL"].keys()
PROJECTS = [ROOT / "pyproject.toml", ROOT / "packaging/emq/pyproject.toml"]


def _pins() -> list[Requirement]:
    lines = [line.strip() for file in FILES for line in file.read_text().splitlines()]
    return [Requirement(line) for line in lines if line and not line.startswith(("#", "-r "))]


def test_every_requirement_pins_an_exact_version_without_a_url():
    for pin in _pins():
        assert re.fullmatch(r"==[^=,*]+", str(pin.specifier)), pin
        assert pin.url is None


def test_installed_packages_match_the_pins():
    pinned = {
        canonicalize_name(pin.name): str(pin.specifier)
        for pin in _pins()
        if not pin.marker or pin.marker.evaluate()
    }

    found = {canonicalize_name(each.metadata["Name"]): f"=={each.version}" for each in distributions()}
    if os.environ.get("CI") != "true":  # the installer leaves these out where they have no wheel
        pinned = {name: version for name, version in pinned.items() if name in found or name not in OPTIONAL}

    assert {name: version for name, version in found.items() if name not in UNPINNED} == pinned


@pytest.mark.parametrize("file", PROJECTS, ids=lambda file: file.parent.name)
def test_every_project_dependency_is_satisfied_by_a_pin(file):
    project = tomllib.loads(file.read_text())["project"]
    pins = [*_pins(), Requirement(f"emq=={emq.__version__}")]
    for line in chain(project["dependencies"], *project["optional-dependencies"].values()):
        asked = Requirement(line)
        its_pins = [pin for pin in pins if canonicalize_name(pin.name) == canonicalize_name(asked.name)]
        assert {str(pin.specifier).removeprefix("==") in asked.specifier for pin in its_pins} == {True}, line


@contextmanager
def _registry(status: int, answer: object) -> Iterator[tuple[str, list[tuple[str, str | None]]]]:
    """Run a fake registry with a fixed response. Yield its address and the list of requests it receives."""
    asked: list[tuple[str, str | None]] = []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            asked.append((self.path, self.headers["Authorization"]))
            body = answer if isinstance(answer, bytes) else json.dumps(answer).encode()
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_: object) -> None:
            pass

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    try:
        yield f"127.0.0.1:{server.server_port}/simple/", asked
    finally:
        server.shutdown()
        server.server_close()


def _audit(url: str, folder: Path) -> subprocess.CompletedProcess[str]:
    (folder / "pins.txt").write_text(
        "# a comment\naiohttp==3.14.5\nuvloop==0.23.0; sys_platform != 'win32'\n"
    )
    return subprocess.run(
        [sys.executable, str(ROOT / ".ci/audit_deps.py"), "pins.txt"],
        env={"PATH": os.environ["PATH"], "PIP_INDEX_URL": url},
        cwd=folder,
        capture_output=True,
        text=True,
        timeout=200,
        check=False,
    )


VULNERABILITY = {"id": "PYSEC-1", "fixed_in": ["9.9"], "withdrawn": None}


@pytest.mark.slow
def test_dependency_audit_fails_on_a_vulnerability_and_names_the_fixed_version(tmp_path):
    with _registry(
        200, {"vulnerabilities": [VULNERABILITY, {**VULNERABILITY, "id": "PYSEC-2", "withdrawn": "2026"}]}
    ) as (
        address,
        asked,
    ):
        run = _audit(f"http://me:hush-hush@{address}", tmp_path)

    assert run.returncode == 1
    assert "VULNERABLE aiohttp 3.14.5: PYSEC-1, fixed in 9.9" in run.stdout
    assert "PYSEC-2" not in run.stdout
    assert {path for path, _ in asked} == {"/pypi/aiohttp/3.14.5/json", "/pypi/uvloop/0.23.0/json"}
    assert all(authorization is not None and authorization.startswith("Basic ") for _, authorization in asked)
    assert "hush-hush" not in run.stdout + run.stderr


@pytest.mark.slow
def test_dependency_audit_passes_without_known_vulnerabilities(tmp_path):
    with _registry(200, {"vulnerabilities": []}) as (address, _):
        run = _audit(f"http://{address}", tmp_path)
    assert (run.returncode, run.stderr) == (0, "")
    assert "2 pinned versions were looked up, 0 vulnerabilities" in run.stdout


@pytest.mark.slow
@pytest.mark.parametrize(
    ("status", "answer"), [(404, b""), (200, b"<html>"), (200, {"info": {}}), (200, []), (503, b"")]
)
def test_dependency_audit_is_skipped_if_the_registry_has_no_vulnerability_data(tmp_path, status, answer):
    with _registry(status, answer) as (address, _):
        run = _audit(f"http://{address}", tmp_path)
    assert (run.returncode, run.stderr) == (0, "")
    assert run.stdout.startswith("dependencies were not audited: the registry")
    assert address.partition("/")[0] not in run.stdout


@pytest.mark.slow
@pytest.mark.parametrize("url", ["http://127.0.0.1:1/simple", "file:///nowhere/simple"])
def test_dependency_audit_is_skipped_if_the_registry_is_unreachable(tmp_path, url):
    run = _audit(url, tmp_path)
    assert (run.returncode, run.stderr) == (0, "")
    assert run.stdout.startswith("dependencies were not audited: ")
