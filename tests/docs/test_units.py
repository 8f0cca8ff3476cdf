"""The units in `deploy/systemd` are valid, and their settings take effect."""

from __future__ import annotations

import re
import shutil
import subprocess
from pathlib import Path

import pytest

from codemojex.cli import main
from codemojex.config.settings import read_settings
from tests.support.requirements import require_program

ROOT = Path(__file__).parents[2]
UNITS = sorted((ROOT / "deploy/systemd").glob("[!.]*"))


@pytest.mark.parametrize("unit", UNITS, ids=lambda path: path.name)
def test_unit_environment_overrides_the_env_file(unit, monkeypatch, tmp_path):
    # The working directory has a .env file with other values.
    text = unit.read_text("utf-8").replace("%i", "1")
    variables = dict(re.findall(r"^Environment=(\w+)=(.+)$", text, re.MULTILINE))
    shutil.copy(ROOT / ".env.example", tmp_path / ".env")
    monkeypatch.chdir(tmp_path)

    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    settings = read_settings()

    assert variables == {"OPS_LISTEN": settings.ops_listen, "CODEMOJEX_HOME": str(settings.codemojex_home)}
    assert "\nWorkingDirectory=/etc/codemojex\n" in text
    assert "\nEnvironmentFile=" not in text, "systemd lets it win over Environment="
    assert re.findall(r"^ExecStart=\S+/codemojex (\w+)$", text, re.MULTILINE)[0] in main._SECTION_BY_COMMAND


@pytest.mark.slow
def test_systemd_analyze_accepts_the_unit_files(tmp_path):
    require_program("systemd-analyze")
    units = []
    for unit in UNITS:
        units.append(tmp_path / unit.name.replace("@", "@1"))
        units[-1].write_text(unit.read_text("utf-8").replace("/usr/local/bin/codemojex", "/bin/true"))

    result = subprocess.run(
        ["systemd-analyze", "verify", "--man=no", *map(str, units)],
        capture_output=True, text=True, timeout=60, check=False,
    )  # fmt: skip

    assert not [unit.name for unit in units if unit.name in result.stderr], result.stderr
