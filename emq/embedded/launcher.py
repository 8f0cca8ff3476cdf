"""Runs a server that exits when its parent process does.

Run as a file: ``python -I -S launcher.py MODE PARENT PROGRAM [ARGUMENT ...]``. ``PARENT`` is the parent's pid.
In ``kernel`` mode (Linux), this process execs the program, and the kernel sends it SIGTERM when the thread that started
it ends. In ``watch`` mode, this process stays alive and polls until the parent exits.

The exit code is 127 if the program cannot be run, and 75 if the parent has already exited.
"""

import os
import signal
import sys
import time

PR_SET_PDEATHSIG = 1
EXIT_CANNOT_RUN = 127
EXIT_PARENT_GONE = 75
POLL_INTERVAL_S = 0.2


def main(mode: str, parent: int, program: list[str]) -> None:
    """Run ``program`` for as long as ``parent`` lives."""
    # An inherited signal mask or ignored SIGTERM would keep the server from stopping.
    signal.pthread_sigmask(signal.SIG_SETMASK, set())
    for signum in (signal.SIGTERM, signal.SIGINT, signal.SIGPIPE):
        signal.signal(signum, signal.SIG_DFL)
    os.umask(0o077)
    if mode == "kernel":
        _set_death_signal()
    # Exit if the parent has already died, because the kernel would then never send the parent-death signal.
    if os.getppid() != parent:
        sys.exit(EXIT_PARENT_GONE)
    if mode == "kernel":
        _exec(program)
    else:
        sys.exit(_watch_parent(parent, program))


def _set_death_signal() -> None:
    import ctypes

    libc = ctypes.CDLL(None, use_errno=True)
    zero = ctypes.c_ulong(0)
    if libc.prctl(PR_SET_PDEATHSIG, ctypes.c_ulong(signal.SIGTERM), zero, zero, zero) != 0:
        print(f"the kernel refused PR_SET_PDEATHSIG: {os.strerror(ctypes.get_errno())}", file=sys.stderr)  # noqa: T201
        sys.exit(EXIT_CANNOT_RUN)


def _exec(program: list[str]) -> None:
    try:
        os.execv(program[0], program)  # noqa: S606
    except OSError as error:
        print(f"cannot run {program[0]}: {error.strerror}", file=sys.stderr)  # noqa: T201
        os._exit(EXIT_CANNOT_RUN)


def _watch_parent(parent: int, program: list[str]) -> int:
    child = os.fork()
    if child == 0:
        _exec(program)
    signal.signal(signal.SIGTERM, lambda *_: os.kill(child, signal.SIGTERM))
    while True:
        exited_pid, status = os.waitpid(child, os.WNOHANG)
        if exited_pid:
            return os.waitstatus_to_exitcode(status) % 256
        if os.getppid() != parent:
            os.kill(child, signal.SIGTERM)
        time.sleep(POLL_INTERVAL_S)


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]), sys.argv[3:])
