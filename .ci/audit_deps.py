"""Run pip-audit on every pinned version, including those for other systems and other versions of Python.

If pip-audit or its vulnerability data is unavailable, this script prints a note and exits with 0. Any arguments are
passed to pip-audit.

    .venv/bin/python .ci/audit_deps.py
"""

from __future__ import annotations

import json
import re
import subprocess
import sys
import tempfile
from pathlib import Path

PIP_AUDIT = [
    sys.executable,
    "-m",
    "uv",
    "--quiet",
    "tool",
    "run",
    "--python",
    sys.executable,
    "pip-audit==2.10.1",
]


def main(options: list[str]) -> int:
    """Return 1 if a pinned version is known to be vulnerable, else 0."""
    requirements = "\n".join(file.read_text() for file in sorted(Path().glob("requirements*.txt")))
    pins = sorted(set(re.findall(r"^([\w.-]+)==([^\s;]+)", requirements, re.MULTILINE)))
    # pip-audit exits with 0 if the registry has no data, and with 1 if it is unreachable. One pin reveals both cases.
    trial = _audit(pins[:1], *options, "--format=json")
    if not trial.stdout or "vulns" not in json.loads(trial.stdout)["dependencies"][0]:
        reason = (
            "the registry publishes no vulnerabilities" if trial.stdout else trial.stderr.splitlines()[-1]
        )
        print(f"dependencies were not audited: {reason.strip()}")
        return 0
    audit = _audit(pins, *options)
    print(audit.stdout + audit.stderr, end="")
    return audit.returncode


def _audit(pins: list[tuple[str, str]], *options: str) -> subprocess.CompletedProcess[str]:
    """Pass the pins as a lock file. In a requirements file, pip-audit would skip those that have a false marker."""
    packages = [f'[[packages]]\nname = "{name}"\nversion = "{version}"' for name, version in pins]
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "pylock.toml").write_text("\n".join(['lock-version = "1.0"', *packages]))
        command = [*PIP_AUDIT, "--locked", folder, "--progress-spinner=off", *options]
        return subprocess.run(command, capture_output=True, text=True, check=False)


if __name__ == "__main__":
    raise SystemExit(main(sys.argv[1:]))
