"""Detects a Python that trusts no certificate authority."""

from __future__ import annotations

import os
import ssl
from pathlib import Path


def needs_certifi() -> bool:
    """Return whether OpenSSL has no authorities, as after python.org's Mac installer, and none are configured."""
    paths = ssl.get_default_verify_paths()
    if os.environ.get(paths.openssl_cafile_env) or os.environ.get(paths.openssl_capath_env):
        return False
    has_file = paths.cafile and os.path.getsize(paths.cafile)
    has_folder = paths.capath and any(Path(paths.capath).glob("*.0"))  # OpenSSL reads only hashed names
    return not (has_file or has_folder)
