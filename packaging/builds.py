"""`make install`: install this checkout as a new build, without changing a program that is running.

    PREFIX/lib/codemojex-VERSION-TIME   a build: a virtual environment that later installations never write to
    PREFIX/lib/codemojex                a link to the newest build
    PREFIX/bin/codemojex                a link to its command

A command names its build's own interpreter, so a process stays with its build when the links move.
"""

from __future__ import annotations

import argparse
import contextlib
import fcntl
import os
import re
import shutil
import subprocess
import sys
import tomllib
from collections.abc import Iterable, Iterator
from datetime import UTC, datetime
from importlib import metadata
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
PROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text("utf-8"))["project"]
EXTRAS: dict[str, list[str]] = PROJECT["optional-dependencies"]
PROCESSES = Path("/proc")
UNIT_FOLDERS = (Path("/etc/systemd/system"), Path("/run/systemd/system"), Path.home() / ".config/systemd")

_BUILD_NAME = re.compile(r"codemojex-[0-9]+\.[0-9]+\.[0-9]+-[0-9]{8}T[0-9.]+")
_SCRIPT_FOLDER = re.compile(rb"""[^\s!"']*/lib/codemojex[^/\s]*/bin/""")
_PIP_INSTALL = ("-m", "pip", "install", "--disable-pip-version-check", "--quiet")


def main() -> None:
    """Install a build, point the links at it, and remove the builds that are no longer needed."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("prefix", type=lambda text: Path(os.path.abspath(os.path.expanduser(text))))
    parser.add_argument("--extras", default="", help="optional features, separated by commas")
    options = parser.parse_args()
    extras = options.extras.replace(",", " ").split()
    if unknown := sorted(set(extras) - set(EXTRAS)):
        sys.exit(f"EXTRAS must be among {', '.join(sorted(EXTRAS))}, not {', '.join(unknown)}.")

    os.umask(0o022)  # the service may run under another account
    command, newest = options.prefix / "bin/codemojex", options.prefix / "lib/codemojex"
    for link in (command, newest):
        link.parent.mkdir(parents=True, exist_ok=True)
    # The lock keeps out a concurrent installation, which would remove this one's unfinished build.
    fcntl.flock(os.open(newest.parent, os.O_RDONLY), fcntl.LOCK_EX)
    if newest.exists() and not newest.is_symlink():
        sys.exit(
            f"{newest} must be a link to a build. Stop any bot that runs from it, move it away, and install again."
        )
    previous = find_previous(command, newest)
    build = Path(f"{newest}-{checkout_version()}-{datetime.now(UTC):%Y%m%dT%H%M%S.%f}"[:-3])
    commit = checkout_commit()
    say(
        f"Installing {f'commit {commit}' if commit else 'codemojex'} in {build}; it takes a minute or two ..."
    )
    try:
        install(build, previous, extras)
        (build / "commit").write_text(f"{commit}\n", "utf-8")  # `codemojex deploy` shows it
    except BaseException:
        shutil.rmtree(build, ignore_errors=True)
        raise
    replace_link(command, build / "bin/codemojex")
    point_newest_at(newest, build)
    remove_unused_builds(newest.parent, keep={build, previous})

    if shutil.which("codemojex") != str(command):
        say(f'Put the command first on your PATH: export PATH="{command.parent}:$PATH"')
    if previous is None:
        say("Next, run this in the folder that will hold the bot's settings: codemojex init")
        say("To move an existing bot to this machine, follow docs/operating/backup.md instead.")
    else:
        say(f"The previous build is kept in {previous}.")
        say("A running bot keeps its build. To upgrade its service, run this in its folder: codemojex deploy")


def find_previous(command: Path, newest: Path) -> Path | None:
    """Return the environment that was installed last."""
    for environment in (command.resolve().parent.parent, newest.resolve()):
        if environment.parent == newest.parent.resolve() and (environment / "pyvenv.cfg").exists():
            return newest.with_name(environment.name)
    return None


def install(build: Path, previous: Path | None, extras: Iterable[str]) -> None:
    """Create a build. It starts from the previous one's packages, so it keeps those that the operator has added."""
    python = build / "bin/python"
    create_environment(build, previous)
    if "pip" not in versions(build):
        run(python, "-m", "ensurepip", "--default-pip")
    # Python 3.11's bundled pip takes a minute to resolve dependencies.
    if subprocess.call([python, *_PIP_INSTALL, "pip>=25"]):
        say("Could not upgrade pip; installation will take a minute longer.")
    run(python, ROOT / "packaging/install.py")

    # Packages are not shared between two versions of Python, so the extras among them are installed again.
    lost_names = versions(previous).keys() - versions(build).keys() if previous else set()
    lost_names.discard("pillow")  # install.py leaves it out only if it has no wheel
    requirements = {
        requirement
        for extra, its_requirements in EXTRAS.items()
        for requirement in its_requirements
        if extra in extras or project_name(requirement) in lost_names
    }
    if requirements:
        run(python, *_PIP_INSTALL, "--constraint", ROOT / "requirements.txt", *sorted(requirements))
    run(build / "bin/codemojex", "--version")


def create_environment(folder: Path, source: Path | None) -> None:
    """Create an environment with the packages and commands of ``source``, if that has the same version of Python."""
    run(sys.executable, "-m", "venv", "--without-pip", folder)
    [packages] = folder.glob("lib/*/site-packages")
    if source is None or not (source_packages := source / packages.relative_to(folder)).is_dir():
        return
    shutil.copytree(source_packages, packages, symlinks=True, copy_function=link_or_copy, dirs_exist_ok=True)
    for script in commands(source):
        if not (copy := folder / "bin" / script.name).exists():
            text = script.read_bytes()
            if text.startswith(b"#!"):  # its first lines name the interpreter
                text = _SCRIPT_FOLDER.sub(lambda _: os.fsencode(f"{folder}/bin/"), text)
            copy.write_bytes(text)
            copy.chmod(0o755)


def point_newest_at(newest: Path, build: Path) -> None:
    """Make lib/codemojex lead to a build, unless something runs from that path."""
    if is_used(newest, "bin/python", "lib/"):
        say(f"{newest} is still the old build, because a unit or a process runs its bin/python.")
    else:
        replace_link(newest, build)


def remove_unused_builds(folder: Path, keep: set[Path | None]) -> None:
    """Remove old and partial builds. Without /proc, as on macOS, all are kept."""
    newest = (folder / "codemojex").resolve()
    for build in folder.iterdir() if PROCESSES.is_dir() else ():
        is_old = _BUILD_NAME.fullmatch(build.name) and build not in keep and build.resolve() != newest
        if is_old and not is_used(build):
            shutil.rmtree(build, ignore_errors=True)


def is_used(environment: Path, *parts: str) -> bool:
    """Return whether a unit or a process names a path in an environment, or one that begins with any of ``parts``."""
    spellings = {environment, environment.parent.resolve() / environment.name}
    paths = [f"{spelling}/{part}" for spelling in spellings for part in parts or [""]]
    return any(path in text for text in read_units_and_processes() for path in paths)


def read_units_and_processes() -> Iterator[str]:
    """Yield the text of each unit, and each process's command line and loaded libraries, where they can be read."""
    units = (file for folder in UNIT_FOLDERS for file in folder.rglob("*"))
    for file in (*units, *PROCESSES.glob("[0-9]*/cmdline"), *PROCESSES.glob("[0-9]*/maps")):
        with contextlib.suppress(OSError):
            yield os.fsdecode(file.read_bytes()).replace("%h", str(Path.home())).replace("%%", "%")


def commands(environment: Path) -> list[Path]:
    """Return the commands that packages have installed in an environment."""
    files = (file for file in (environment / "bin").iterdir() if file.is_file())
    interpreters = ("python", "𝜋thon")  # Python 3.14 adds the second name
    return [file for file in files if os.access(file, os.X_OK) and not file.name.startswith(interpreters)]


def versions(environment: Path) -> dict[str, str]:
    """Return the version of each package in an environment."""
    packages = metadata.distributions(path=list(map(str, environment.glob("lib/*/site-packages"))))
    return {project_name(each.name): each.version for each in packages if each.metadata.get("Name")}


def project_name(requirement: str) -> str:
    """Return the normalized name with which a requirement begins."""
    return re.sub(r"[-_.]+", "-", re.split(r"[^\w.-]", requirement)[0]).lower()


def checkout_version() -> str:
    """Return the version that this checkout installs."""
    return (ROOT / "emq/__init__.py").read_text("utf-8").partition('\n__version__ = "')[2].partition('"')[0]


def checkout_commit() -> str:
    """Return this checkout's commit, with "-dirty" if a tracked file has changed, or "" if Git cannot tell."""
    if not (ROOT / ".git").exists():  # an unpacked archive may be inside another repository
        return ""
    git = ("git", "-C", ROOT, "--no-optional-locks")  # under sudo, root must not rewrite the index
    try:
        commit, changes = (
            subprocess.check_output([*git, *words], stderr=subprocess.DEVNULL)
            for words in (("rev-parse", "--short", "HEAD"), ("status", "--porcelain", "--untracked-files=no"))
        )
    except (OSError, subprocess.CalledProcessError):
        return ""
    return commit.decode().strip() + ("-dirty" if changes else "")


def link_or_copy(source: str, target: str) -> None:
    """Share a file between two environments. That is safe, because pip replaces files instead of changing them."""
    try:
        os.link(source, target)
    except OSError:
        shutil.copy2(source, target)


def replace_link(link: Path, target: Path) -> None:
    """Create or replace a symbolic link atomically."""
    draft = link.with_name(f".{link.name}.draft")
    draft.unlink(missing_ok=True)
    draft.symlink_to(target)
    draft.replace(link)


def run(*command: str | Path) -> None:
    """Run a command, showing only its errors, and exit if it fails."""
    if subprocess.call(command, stdout=subprocess.DEVNULL):
        sys.exit("The installation failed. Nothing was changed.")


def say(text: str) -> None:
    """Print a line at once, so that it precedes the output of the next command."""
    print(text, flush=True)  # noqa: T201


if __name__ == "__main__":
    try:
        main()
    except PermissionError as error:
        sys.exit(f"Cannot write {error.filename}. Use sudo, or choose another PREFIX.")
    except OSError as error:
        sys.exit(f"The installation failed: {error}")
    except KeyboardInterrupt:
        sys.exit(130)
