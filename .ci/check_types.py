"""Check user code and emq's public types with pyright, which editors and many projects use instead of mypy.

pyright comes from the npm registry and needs Node.js. If it is unavailable, this script prints a note and exits with 0.

    .venv/bin/python .ci/check_types.py
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

PYRIGHT = "pyright@1.1.414"
MIN_COMPLETENESS = 0.99
"""The share of importable names that must have a fully known type."""

ROOT = Path(__file__).parents[1]


def main() -> int:
    """Return 1 if user code has errors or emq's type completeness is too low, else 0."""
    npx = shutil.which("npx")
    if npx is None or "pyright" not in _run(npx, "--version", folder=ROOT).stdout:
        print("pyright checked nothing: it needs Node.js and the npm registry")
        return 0
    usage_report = _run_pyright_json(npx, "tests/typing", folder=ROOT)
    errors = usage_report["generalDiagnostics"]
    for error in errors:
        print(f"{error['file']}:{error['range']['start']['line'] + 1}: {error['message']}")
    # pyright treats its working directory as the project, and verifies only packages outside it.
    with tempfile.TemporaryDirectory() as temp_dir:
        types = _run_pyright_json(npx, "--verifytypes", "emq", "--ignoreexternal", folder=Path(temp_dir))
    score = types["typeCompleteness"]["completenessScore"]
    if score < MIN_COMPLETENESS:
        for symbol in types["typeCompleteness"]["symbols"]:
            print(
                *(f"{symbol['name']}: {diagnostic['message']}" for diagnostic in symbol["diagnostics"]),
                sep="\n",
            )
    file_count = usage_report["summary"]["filesAnalyzed"]
    print(f"pyright: {file_count} files of user code, {len(errors)} errors; {score:.1%} typed")
    return int(bool(errors) or not usage_report["summary"]["filesAnalyzed"] or score < MIN_COMPLETENESS)


def _run_pyright_json(npx: str, *arguments: str, folder: Path) -> dict[str, Any]:
    process = _run(npx, "--pythonpath", sys.executable, "--outputjson", *arguments, folder=folder)
    report: dict[str, Any] = json.loads(process.stdout)
    return report


def _run(npx: str, *arguments: str, folder: Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [npx, "--yes", PYRIGHT, *arguments],
        cwd=folder,
        env=os.environ | {"PYTHONPATH": str(ROOT)},
        capture_output=True,
        text=True,
        check=False,
    )


if __name__ == "__main__":
    sys.exit(main())
