"""Every benchmark program imports cleanly, and the profiler attributes CPU time by step and by package."""

from __future__ import annotations

import importlib
import subprocess
import sys
import time
from pathlib import Path

import pytest

from bench.profile import Costs, Sampler

ROOT = Path(__file__).parents[2]
PROGRAMS = [
    ".".join(path.relative_to(ROOT).with_suffix("").parts)
    for path in sorted((ROOT / "bench").rglob("*.py"))
    if "drivers" not in path.parts and ".peers" not in path.parts and path.name != "__init__.py"
]
COMMANDS = [
    name
    for name in PROGRAMS
    if '"__main__"' in (ROOT / f"{name.replace('.', '/')}.py").read_text("utf-8")
    and name != "bench.midnight.member"  # only its benchmark starts it
]


def run(*arguments: str) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", *arguments]
    return subprocess.run(command, cwd=ROOT, capture_output=True, text=True, timeout=60, check=False)


@pytest.mark.parametrize("program", PROGRAMS)
def test_benchmark_program_imports(program: str) -> None:
    importlib.import_module(program)


@pytest.mark.parametrize("command", COMMANDS)
def test_benchmark_command_prints_its_help(command: str) -> None:
    """This also finds an import cycle, which shows only when a particular module is imported first."""
    result = run(command, "--help")

    assert result.returncode == 0, result.stderr
    assert result.stdout.startswith("usage: ")


def test_worst_requests_refuses_an_unknown_listener() -> None:
    result = run("bench.worst_requests", "metrics", "miniapp")

    assert (result.returncode, result.stdout) == (1, "")
    assert "'Mini App'" in result.stderr
    assert "not 'miniapp'" in result.stderr


def test_profile_attributes_time_by_step_and_by_package() -> None:
    intake = ("codemojex/store/engine.py::Store._commit", "codemojex/bot/intake.py::Intake._handle_all")
    query = (*intake, "sqlalchemy/engine/default.py::DefaultDialect.do_execute")
    idle = ("/usr/lib/python3.11/runpy.py::_run_code", "codemojex/concurrency/runtime.py::run")

    costs = Costs.of([(0.003, intake), (0.002, query), (0.001, idle)], guesses=10)

    assert costs.by_step == pytest.approx({intake[-1]: 500, "the event loop": 100})
    assert costs.by_package == pytest.approx(
        {"codemojex/bot": 300, "the database, or its driver": 200, "codemojex/concurrency": 100}
    )


def test_sampler_records_cpu_time_by_function() -> None:
    def work() -> None:
        until = time.process_time() + 0.05
        while time.process_time() < until:
            pass

    with Sampler() as sampler:
        time.sleep(0.05)
        work()

    spent = sum(seconds for _, seconds, stack in sampler.stacks() if stack[-1].endswith("_by_function"))
    assert 0.02 < spent < 0.1
