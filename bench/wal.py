"""The peak size of SQLite's write-ahead log during a swarm: ``python -m bench.wal --rate 400 --seconds 600 --hog``."""

from __future__ import annotations

import argparse
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack, suppress
from pathlib import Path

_SAMPLE_INTERVAL_S = 0.02


def main() -> int:
    """Run the swarm, print the peak after its report, and return its exit code."""
    parser = argparse.ArgumentParser(description=__doc__, epilog="Other options go to `codemojex swarm`.")
    parser.add_argument("--hog", action="store_true", help="keep one CPU busy meanwhile")
    options, swarm_options = parser.parse_known_args()
    with ExitStack() as stack:
        database = Path(stack.enter_context(tempfile.TemporaryDirectory())) / "game.sqlite3"

        def start(*arguments: str) -> subprocess.Popen[bytes]:
            process = stack.enter_context(subprocess.Popen([sys.executable, *arguments]))
            stack.callback(process.terminate)
            return process

        if options.hog:
            start("-c", "while True: pass")
        swarm = start("-m", "codemojex", "swarm", "--database", f"sqlite:///{database}", *swarm_options)
        peak_bytes = 0
        while swarm.poll() is None:
            with suppress(FileNotFoundError):
                peak_bytes = max(peak_bytes, Path(f"{database}-wal").stat().st_size)
            time.sleep(_SAMPLE_INTERVAL_S)
    print(f"Peak size of the write-ahead log: {peak_bytes / 2**20:.1f} MiB")
    return swarm.returncode


if __name__ == "__main__":
    sys.exit(main())
