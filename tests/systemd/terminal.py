"""Run a script in a terminal, as over SSH: ``terminal.py SCRIPT [hangup|kill STEP]``. The guest's Python runs this.

It types the operator's password and agrees to every question. STEP is a pattern for the terminal's output, followed by
the list of the commands that have changed the machine so far.
"""

from __future__ import annotations

import contextlib
import os
import pty
import re
import select
import signal
import sys
import tempfile
from pathlib import Path

PASSWORD = "secret"

_ANSWERS = {rb"password for \w+: $": PASSWORD, rb"\[y/N\]: $": "y"}
# The pause lets an interruption arrive before the next command.
_WRAPPER = """#!/bin/sh
/usr/bin/{name} "$@" || exit
case "$*" in {pattern}) echo "[{label}]" >> {log}; sleep 0.3;; esac
"""
_WRAPPED = {"systemctl": ("daemon-reload|re*", "$1"), "sh": ("*/codemojex.service*", "unit written")}


def main(script: str, interruption: str = "", step: str = "") -> int:
    folder = Path(tempfile.mkdtemp())
    (log := folder / "log").touch()
    for name, (pattern, label) in _WRAPPED.items() if interruption else ():
        (folder / name).write_text(_WRAPPER.format(name=name, pattern=pattern, label=label, log=log))
        (folder / name).chmod(0o755)
    has_exited, held_by_script = os.pipe()
    os.set_inheritable(held_by_script, True)
    pid, terminal = pty.fork()
    if pid == 0:
        variables = os.environ | {"PATH": f"{folder}:{os.environ['PATH']}"}
        os.execve("/bin/bash", ["bash", "-c", f"{script}\nexit"], variables)  # noqa: S606
    os.close(held_by_script)

    output, is_at_step = b"", False
    with contextlib.suppress(OSError):  # the script has closed the terminal
        while not is_at_step:
            if select.select([terminal], [], [], 0.01)[0]:
                output += os.read(terminal, 4_096)
                for question, answer in _ANSWERS.items():
                    if re.search(question, output):
                        os.write(terminal, f"{answer}\n".encode())
            is_at_step = bool(step and re.search(step.encode(), output + log.read_bytes(), re.DOTALL))
    if is_at_step and interruption == "kill":
        os.killpg(pid, signal.SIGKILL)
    if is_at_step:
        os.close(terminal)
    status = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
    os.read(has_exited, 1)
    sys.stdout.buffer.write(output.replace(b"\r", b""))
    return int(not is_at_step) if interruption else status


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
