"""A script that runs command lines without paying for Python's imports each time. `terminal` starts it.

It loads the programs once. For each JSON request on stdin, it forks a process that calls the real entry point, and
prints that process's id and then its exit code.
"""

import contextlib
import gc
import io
import json
import os
import pkgutil
import sys
import traceback
from importlib import import_module
from importlib.metadata import entry_points

MAINS = {name: entry_points(group="console_scripts")[name].load() for name in ("codemojex", "emq")}


def load():
    for name in MAINS:
        for module in pkgutil.walk_packages(import_module(name).__path__, f"{name}.", onerror=lambda _: None):
            if not module.name.startswith(f"{name}.testing"):
                with contextlib.suppress(ImportError):  # it needs an optional extra
                    import_module(module.name)
        with contextlib.redirect_stdout(io.StringIO()):
            call([name, "--version"])  # builds the parser
    for library in ("sqlalchemy.dialects.sqlite", "sqlalchemy.dialects.postgresql", "uvloop"):
        with contextlib.suppress(ImportError):
            import_module(library)
    gc.freeze()


def call(words):
    sys.argv = words
    try:
        MAINS[words[0]]()
    except SystemExit as stop:
        return stop.code if isinstance(stop.code, int) else int(stop.code is not None)
    return 0


def run(words, variables, folder, streams):
    code = os.EX_SOFTWARE  # Python's own code for an uncaught exception is 1, like that of a reported error
    try:
        for number, path in enumerate(streams):
            os.dup2(os.open(path, os.O_WRONLY if number else os.O_RDONLY), number)
        os.chdir(folder)
        os.environ.update(variables)
        code = call(words)
    except BaseException:
        traceback.print_exc()
    finally:
        sys.stdout.flush()
        sys.stderr.flush()
        os._exit(code)


if __name__ == "__main__":
    load()
    with open(os.dup(0)) as requests:
        for request in requests:
            pid = os.fork() or run(**json.loads(request))
            print(pid, flush=True)
            print(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]), flush=True)
