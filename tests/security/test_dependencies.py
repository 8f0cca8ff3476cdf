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
def _advisories(vulnerable_version: str) -> Iterator[str]:
    """Serve the OSV API, with one advisory for this version of any package. Yield the API's URL."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            query = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            fix = {"type": "ECOSYSTEM", "events": [{"fixed": "9.9"}]}
            advisory = {"id": "PYSEC-1", "affected": [{"package": query["package"], "ranges": [fix]}]}
            self.send_response(200)
            self.end_headers()
            self.wfile.write(
                json.dumps({"vulns": [advisory] * (query["version"] == vulnerable_version)}).encode()
            )

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def _audit(url: str, folder: Path) -> subprocess.CompletedProcess[str]:
    (folder / "requirements.txt").write_text("# a comment\naiohttp==1.0\nuvloop==2.0; python_version >= '3'")
    (folder / "requirements-dev.txt").write_text("-r requirements.txt\nuvloop==3.0; python_version < '3'\n")
    options = ["--vulnerability-service=osv", f"--osv-url={url}", f"--cache-dir={folder}"]
    command = [sys.executable, ROOT / ".ci/audit_deps.py", *options]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=200, check=False)


@pytest.mark.thorough
@pytest.mark.parametrize(("name", "version"), [("aiohttp", "1.0"), ("uvloop", "3.0")])
def test_dependency_audit_fails_on_a_vulnerable_pin_for_any_system(tmp_path, name, version):
    with _advisories(version) as url:
        run = _audit(url, tmp_path)

    assert run.returncode == 1
    assert [name, version, "PYSEC-1", "9.9"] in map(str.split, run.stdout.splitlines())


@pytest.mark.thorough
def test_dependency_audit_passes_without_a_finding_and_says_if_it_had_no_data(tmp_path):
    with _advisories("4.0") as url:
        clean_run = _audit(url, tmp_path)
    offline_run = _audit(url, tmp_path)

    assert (clean_run.returncode, clean_run.stdout) == (0, "No known vulnerabilities found\n")
    assert offline_run.returncode == 0
    assert offline_run.stdout.startswith("dependencies were not audited: ")
