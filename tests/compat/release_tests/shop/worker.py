"""The shop's worker: ``emq work worker:app``."""

import os

from shop import app, database, web

__all__ = ["app"]

web.app_context().push()
if os.environ.get("CHECK_DATABASE"):
    database().execute("SELECT 1")
