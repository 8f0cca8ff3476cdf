"""A private server to deploy to, with a user, real Caddy and a local certificate authority.

It has its own mounts, processes and network, with loopback only, so nothing reaches or outlives it on this machine.
systemd cannot run in it; see `systemctl.py`. As root, this opens a shell in one: ``python -m tests.install.server``.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from pathlib import Path

UNSHARE = ("unshare", "--mount", "--net", "--pid", "--fork", "--mount-proc", "--kill-child")
PYTHON = "/usr/bin/python3"  # the tests' own interpreter may be in a folder that other users cannot read
PROGRAMS = ("caddy", "ip", "setpriv", "systemd-analyze", "unshare", PYTHON)
USER, USER_ID = "ada", 61_000
DOMAIN = "play.xn--bcher-kva.test"
OTHER_DOMAIN = "blog.example.test"
CERTIFICATE_AUTHORITY = "/run/local-ca.pem"
VARIABLES = {
    "PATH": "/run/bin:/usr/local/bin:/usr/bin:/bin",
    "LANG": "C.UTF-8",
    "SSL_CERT_FILE": CERTIFICATE_AUTHORITY,
}
CADDYFILE = f"""\
{{
	admin unix//run/caddy/admin.sock
	local_certs
	skip_install_trust
}}

{OTHER_DOMAIN} {{
	respond "A blog"
}}
"""
_CADDY_UNIT = """\
[Service]
User=caddy
ExecStart=/run/bin/caddy run --config /etc/caddy/Caddyfile
ExecReload=/run/bin/caddy reload --config /etc/caddy/Caddyfile --force
AmbientCapabilities=CAP_NET_BIND_SERVICE
"""
_STAND_INS = {
    "systemctl": f'exec {PYTHON} -IS /run/bin/systemctl.py "$@"',
    "journalctl": 'for word; do cat "/run/systemd/system/${word%.service}.log" 2>/dev/null; done | tail -n 8',
    "sudo": 'exec /run/bin/setpriv-as-root --reuid=0 --regid=0 --clear-groups "$@"',
    "useradd": 'for name; do :; done; echo "$name:x:61002:61002::/nonexistent:" >> /etc/passwd',
    "userdel": 'sed -i "/^$1:/d" /etc/passwd',
}


def prepare() -> None:
    """Set the server up. The process must have been started with `UNSHARE`."""
    assert os.getpid() == 1, "these changes must never reach the real machine"
    os.umask(0o022)
    caddy, systemctl = shutil.which("caddy"), Path(__file__).with_name("systemctl.py").read_text()
    _run("ip", "link", "set", "lo", "up")
    _run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", "/run")
    for folder in ("bin", "caddy", "etc", "etc-work", "systemd/system"):
        Path("/run", folder).mkdir(parents=True)
    _run(
        "mount",
        "-t",
        "overlay",
        "-o",
        "lowerdir=/etc,upperdir=/run/etc,workdir=/run/etc-work",
        "overlay",
        "/etc",
    )

    _write("/run/bin/systemctl.py", systemctl)
    for name, script in _STAND_INS.items():
        _write(f"/run/bin/{name}", f"#!/bin/sh\n{script}\n").chmod(0o755)
    shutil.copy(caddy, "/run/bin/caddy")  # it may be in a folder that its account cannot enter
    shutil.copy(shutil.which("setpriv"), "/run/bin/setpriv-as-root")
    os.chown("/run/bin/setpriv-as-root", 0, USER_ID)
    Path("/run/bin/setpriv-as-root").chmod(0o4750)  # like sudo, it is set-user-ID

    accounts = f"{USER}:x:{USER_ID}:{USER_ID}::/home/{USER}:/bin/bash\ncaddy:x:61001:61001::/run/caddy:\n"
    _write("/etc/passwd", f"root:x:0:0::/root:/bin/bash\n{accounts}")
    _write("/etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files\n")
    _write("/etc/hosts", f"127.0.0.1 localhost {DOMAIN} {OTHER_DOMAIN} play.example.test\n")
    _write("/etc/caddy/Caddyfile", CADDYFILE)
    _write("/etc/systemd/system/caddy.service", _CADDY_UNIT)
    _run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", "/home")
    Path("/home", USER).mkdir(mode=0o700)
    shutil.chown(f"/home/{USER}", USER_ID, USER_ID)
    shutil.chown("/run/caddy", 61_001, 61_001)
    _run("/run/bin/systemctl", "enable", "--now", "caddy")
    shutil.copyfile("/run/caddy/.local/share/caddy/pki/authorities/local/root.crt", CERTIFICATE_AUTHORITY)


def _run(*command: str) -> None:
    subprocess.run(command, check=True)


def _write(name: str, text: str) -> Path:
    path = Path(name)
    path.parent.mkdir(parents=True, exist_ok=True)
    path.unlink(missing_ok=True)  # it may be a link that leads out of the overlay
    path.write_text(text)
    return path


if __name__ == "__main__":
    if os.getpid() != 1:
        os.execvp(UNSHARE[0], [*UNSHARE, sys.executable, "-m", __spec__.name, *sys.argv[1:]])  # noqa: S606
    prepare()
    command = sys.argv[1:] or ["bash"]
    os.execvpe(command[0], command, os.environ | VARIABLES)  # noqa: S606
