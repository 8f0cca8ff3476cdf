"""Installs each library from pins.toml into its own environment under bench/.peers."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import tomllib
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

from bench.peers.roster import EMQ, Peer
from bench.records import ROOT

DRIVERS = Path(__file__).with_name("drivers")
INSTALL_ROOT = ROOT / "bench" / ".peers"
PYTHON_ENV_VAR = "PEERS_PYTHON"
"""The environment variable that selects the interpreter of every Python driver."""

_INSTALL_TIMEOUT_S = 600


class NotInstalled(Exception):
    """A library cannot be installed on this machine."""


@dataclass(frozen=True, slots=True)
class Program:
    """The command line and environment that start a peer's driver process.

    Attributes:
        words: the program and its arguments, without the server's address.
        env: variables to add to its environment.
    """

    words: tuple[str, ...]
    env: dict[str, str]


@dataclass(frozen=True, slots=True)
class Interpreter:
    """A Python executable and its version, which ends in "t" for a free-threaded build."""

    program: str
    version: str

    @property
    def release(self) -> tuple[int, ...]:
        """The major and minor version."""
        return tuple(map(int, self.version.split(".")[:2]))


@cache
def interpreter() -> Interpreter:
    """Return the drivers' interpreter: ``PEERS_PYTHON``, else the first Python 3.12+ found, else the current one.

    Raises:
        NotInstalled: that interpreter cannot create virtual environments.
    """
    if PYTHON_ENV_VAR not in os.environ:
        for candidate in map(_probe, _candidates()):
            if candidate is not None and candidate.release >= (3, 12):
                return candidate
    return _selected_by(PYTHON_ENV_VAR)


def interpreter_for(name: str) -> Interpreter:
    """Return the interpreter for a table of pins.toml.

    Raises:
        NotInstalled: the interpreter is unusable, or too old for those packages.
    """
    pins = _pins()[name]
    variable, min_version = pins.get("python_variable", PYTHON_ENV_VAR), tuple(pins.get("python", (3, 11)))
    python = _selected_by(variable) if variable in os.environ else interpreter()
    if python.release < min_version:
        raise NotInstalled(
            f"it needs Python {min_version[0]}.{min_version[1]} or later; set {variable} to one"
        )
    return python


def install(peer: Peer) -> Program:
    """Install a peer unless it is already installed.

    Raises:
        NotInstalled: its runtime is missing, or a package could not be installed.
    """
    pins = _pins()[peer.pins]
    folder = INSTALL_ROOT / peer.pins
    if "npm" in pins:
        return _install_node_peer(peer, folder, pins["npm"])
    python = interpreter_for(peer.pins)
    # emq itself is imported from this checkout.
    env = {"PYTHONPATH": str(ROOT)} if peer is EMQ else {}
    return Program((install_environment(peer.pins, python), str(DRIVERS / peer.driver)), env)


def install_environment(name: str, python: Interpreter) -> str:
    """Create the virtual environment for a table of pins.toml, unless it exists, and return its interpreter.

    Raises:
        NotInstalled: a package could not be installed.
    """
    folder, packages = INSTALL_ROOT / name, _pins()[name]["pypi"]
    program, contents = str(folder / "bin" / "python"), [python.version, *packages]
    if not _is_installed(folder, contents):
        shutil.rmtree(folder, ignore_errors=True)
        _run(python.program, "-m", "venv", str(folder))
        _run(program, "-m", "pip", "install", "-q", "--no-deps", *packages)
        _mark_installed(folder, contents)
    return program


def version(name: str) -> str:
    """Return the pinned version of the first package in a table of pins.toml."""
    pins = _pins()[name]
    first_pin: str = pins.get("npm", pins.get("pypi"))[0]
    return first_pin.replace("==", "@").rpartition("@")[2]


@cache
def _pins() -> dict[str, Any]:
    return tomllib.loads(Path(__file__).with_name("pins.toml").read_text(encoding="utf-8"))


def _install_node_peer(peer: Peer, folder: Path, packages: list[str]) -> Program:
    if not (shutil.which("node") and shutil.which("npm")):
        raise NotInstalled("Node.js with npm is not installed")
    if not _is_installed(folder, packages):
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        (folder / "package.json").write_text("{}")
        _run("npm", "install", "--prefix", str(folder), "--no-audit", "--no-fund", *packages)
        _mark_installed(folder, packages)
    return Program(("node", str(DRIVERS / peer.driver)), {"NODE_PATH": str(folder / "node_modules")})


def _is_installed(folder: Path, packages: list[str]) -> bool:
    marker = folder / "installed"
    return marker.exists() and marker.read_text() == "\n".join(packages)


def _mark_installed(folder: Path, packages: list[str]) -> None:
    (folder / "installed").write_text("\n".join(packages))


def _candidates() -> Iterator[str]:
    yield sys.executable
    for name in ("python3.12", "python3.13", "python3.14"):
        if path := shutil.which(name):
            yield path
        # Version managers keep one directory for each version.
        yield from map(str, sorted(Path(sys.base_prefix).parent.glob(f"*/bin/{name}")))


@cache
def _selected_by(variable: str) -> Interpreter:
    program = os.environ.get(variable, sys.executable)
    if (python := _probe(program)) is None:
        raise NotInstalled(f"{variable} must be a Python with venv and ensurepip, not {program!r}")
    return python


def _probe(program: str) -> Interpreter | None:
    """Return the interpreter at ``program``, if it runs and can create virtual environments."""
    code = (
        "import ensurepip, platform, sysconfig, venv\n"
        "print(platform.python_version() + ('t' if sysconfig.get_config_var('Py_GIL_DISABLED') else ''))"
    )
    try:
        result = subprocess.run([program, "-c", code], capture_output=True, text=True, check=True)
    except (OSError, subprocess.CalledProcessError):
        return None
    return Interpreter(program, result.stdout.strip())


def _run(*argv: str) -> None:
    try:
        result = subprocess.run(argv, capture_output=True, text=True, timeout=_INSTALL_TIMEOUT_S, check=False)
    except subprocess.TimeoutExpired as error:
        raise NotInstalled(f"installing took more than {_INSTALL_TIMEOUT_S} s") from error
    if result.returncode:
        output = (result.stderr or result.stdout).strip().splitlines() or ["no reason given"]
        raise NotInstalled(f"it cannot be installed: {output[-1]}")
