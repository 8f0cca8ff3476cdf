"""Starts cauli's worker, which is a program beside the interpreter and not a module."""

from __future__ import annotations

import os
import sys
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

if __name__ == "__main__":
    # The worker ignores redis-py's options in the URL. Without this variable it would not trust the server, and would
    # keep reconnecting without a warning.
    for certificate in parse_qs(urlsplit(os.environ["REDIS_URL"]).query).get("ssl_ca_certs", ()):
        os.environ["SSL_CERT_FILE"] = certificate
    program = Path(sys.executable).with_name("cauli-worker")
    os.execv(program, [program, *sys.argv[1:]])  # noqa: S606
