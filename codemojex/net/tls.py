"""Choose the certificate authorities that HTTPS clients trust."""

from __future__ import annotations

import ssl
from functools import lru_cache

from emq.support.authorities import needs_certifi

__all__ = ["client_context", "needs_certifi"]


def client_context() -> ssl.SSLContext:
    """Return a shared context that trusts SSL_CERT_FILE, or else the system's authorities, or else certifi's."""
    return _load_context(ssl.get_default_verify_paths(), needs_certifi())


@lru_cache(maxsize=1)
def _load_context(_paths: ssl.DefaultVerifyPaths, use_certifi: bool) -> ssl.SSLContext:
    """Load the trusted certificates, which is slow. OpenSSL finds the paths itself; they only key the cache."""
    import certifi

    return ssl.create_default_context(cafile=certifi.where() if use_certifi else None)
