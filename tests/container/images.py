"""Build images without a container registry, on a stand-in for their base images."""

from __future__ import annotations

import os
import re
import subprocess
from pathlib import Path

from tests.support.releases import PREVIOUS_COMMIT

ROOT = Path(__file__).parents[2]
# An archive, because tools that scan the checkout would follow the system's absolute links to the host's files.
_SYSTEM = ROOT / "build/container/debian.tar"
_BASE_IMAGES = re.findall(r"^FROM (\S+)", (ROOT / "deploy/Dockerfile").read_text("utf-8"), re.MULTILINE)


class Images:
    """A buildah store in ``folder``. Its driver and isolation also work inside a virtual machine or a container."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self.command = (
            "buildah",
            f"--root={folder}/store",
            f"--runroot={folder}/run",
            "--storage-driver=vfs",
        )

    def buildah(self, *words: str | Path) -> str:
        return subprocess.check_output([*self.command, *words], text=True).strip()

    def build_all(self) -> None:
        """Build `current` and `deploy` from the checkout's two Dockerfiles, and `previous` from the last release."""
        self._build_base()
        previous = self._folder / "previous"
        previous.mkdir()
        archive = subprocess.check_output(["git", "archive", PREVIOUS_COMMIT], cwd=ROOT)
        subprocess.run(["tar", "--extract"], input=archive, cwd=previous, check=True)
        self.build("current", ROOT, "Dockerfile")
        self.build("deploy", ROOT, "deploy/Dockerfile")
        self.build("previous", previous, "deploy/Dockerfile")

    def build(self, name: str, context: Path, file: str) -> None:
        print(f"Building the image {name} from {file} ...", flush=True)
        options = ("--quiet", "--isolation=chroot", "--pull-never", "--format=docker")
        self.buildah("build", *options, "--tag", name, "--file", context / file, context)

    def _build_base(self) -> None:
        """Give the names of the base images to Debian with its own Python, which is newer than theirs."""
        if not _SYSTEM.exists():
            _download_debian()
        base = self.buildah("from", "scratch")
        self.buildah("add", base, _SYSTEM, "/")
        root = Path(self.buildah("mount", base))
        (root / "usr/local/bin/python3").symlink_to("/usr/bin/python3")
        self.buildah("config", "--env", "PATH=/usr/local/bin:/usr/sbin:/usr/bin", base)
        if certificates := os.environ.get("PIP_CERT"):
            self.buildah("copy", base, certificates, "/etc/pip.crt")
            (root / "etc/pip.conf").write_text("[global]\ncert = /etc/pip.crt\n")
        self.buildah("commit", "--quiet", "--rm", base, "base")
        self.buildah("tag", "base", *(f"docker.io/library/{name}" for name in _BASE_IMAGES))


def _download_debian() -> None:
    """Write the release that the base images use to the cache. DEBIAN_MIRROR selects another mirror."""
    print("Downloading Debian (first run only) ...", flush=True)
    _SYSTEM.parent.mkdir(parents=True, exist_ok=True)
    suite = _BASE_IMAGES[0].rpartition("-")[2]
    # With its own mounts and processes, nothing that a package starts can outlive the command.
    script = f"""
        mount -t tmpfs -o mode=755 tmpfs /mnt
        debootstrap --variant=minbase --include=ca-certificates,make,python3-venv {suite} /mnt/debian $DEBIAN_MIRROR >&2
        tar --create --one-file-system --file="$0.partial" --directory=/mnt/debian .
        mv "$0.partial" "$0"
    """
    subprocess.run(["unshare", "--mount", "--pid", "--fork", "sh", "-ec", script, _SYSTEM], check=True)
