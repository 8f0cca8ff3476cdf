"""The table of API routes. The server authenticates a request before it looks here."""

from __future__ import annotations

from codemojex.miniapp.router import Route

ROUTES: tuple[Route, ...] = ()
