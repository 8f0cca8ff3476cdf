"""Choose the certificate authorities that HTTPS clients trust."""

from __future__ import annotations

import os
import ssl
from functools import lru_cache
from pathlib import Path


def needs_certifi() -> bool:
    """Return whether OpenSSL has no authorities, as after python.org's Mac installer, and none are configured."""
    paths = ssl.get_default_verify_paths()
    if os.environ.get(paths.openssl_cafile_env) or os.environ.get(paths.openssl_capath_env):
        return False
    has_file = paths.cafile and os.path.getsize(paths.cafile)
    has_folder = paths.capath and any(Path(paths.capath).glob("*.0"))  # OpenSSL reads only hashed names
    return not (has_file or has_folder)


def client_context() -> ssl.SSLContext:
    """Return a shared context that trusts SSL_CERT_FILE, or else the system's authorities, or else certifi's."""
    return _load_context(ssl.get_default_verify_paths(), needs_certifi())


@lru_cache(maxsize=1)
def _load_context(_paths: ssl.DefaultVerifyPaths, use_certifi: bool) -> ssl.SSLContext:
    """Load the trusted certificates, which is slow. OpenSSL finds the paths itself; they only key the cache."""
    import certifi

    return ssl.create_default_context(cafile=certifi.where() if use_certifi else None)
