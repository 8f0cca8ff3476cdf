"""The public files: the page, its assets and its texts. They are read and compressed once, at startup."""

from __future__ import annotations

import gzip
import hashlib
import html
import re
from collections.abc import Mapping
from pathlib import Path
from urllib.parse import unquote, urlsplit

from aiohttp import web

from codemojex.config.locales import LANGUAGES
from codemojex.miniapp.responses import DEFAULT_HEADERS, dumps
from codemojex.texts.miniapp import export_strings

STATIC_DIR = Path(__file__).with_name("static")

# The sites of Telegram's web clients, which may frame the page.
TELEGRAM_WEB_ORIGINS = " ".join(f"https://{name}.telegram.org" for name in ("web", "weba", "webk", "webz"))

# Only these file types are served. The system's MIME table varies between machines, and with nosniff, browsers reject a
# file that has the wrong type.
_CONTENT_TYPES = {
    ".css": "text/css; charset=utf-8",
    ".js": "text/javascript; charset=utf-8",
    ".png": "image/png",
    ".svg": "image/svg+xml",
}
# A comment that starts a line. Comments make up over a quarter of the compressed scripts and style sheets.
_COMMENT = re.compile(rb"^ *(/\*.*?\*/|//[^\n]*)", re.MULTILINE | re.DOTALL)
_ACCEPTS_GZIP = re.compile(r"\bgzip\b(?!\s*;\s*q=0(?![.0]*[1-9]))", re.IGNORECASE)


class File:
    """A file in memory. Clients revalidate it on every use, so an upgrade takes effect at the next launch."""

    def __init__(self, content: bytes, content_type: str, headers: Mapping[str, str] | None = None) -> None:
        self._content = content
        self._gzipped_content = gzip.compress(content, mtime=0)
        self._etag = hashlib.sha256(content).hexdigest()[:20]
        self._content_type = content_type
        cache_headers = {"Cache-Control": "no-cache", "ETag": f'W/"{self._etag}"', "Vary": "Accept-Encoding"}
        self._headers = {**DEFAULT_HEADERS, **cache_headers, **(headers or {})}

    def response(self, request: web.BaseRequest) -> web.Response:
        """Return the file, compressed if the client accepts that, or 304 if the client's copy is current."""
        client_etags = request.headers.get("If-None-Match", "")
        if client_etags == "*" or f'"{self._etag}"' in client_etags:
            return web.Response(status=304, headers=self._headers)
        headers = {**self._headers, "Content-Type": self._content_type}
        if _ACCEPTS_GZIP.search(request.headers.get("Accept-Encoding", "")):
            return web.Response(body=self._gzipped_content, headers={**headers, "Content-Encoding": "gzip"})
        return web.Response(body=self._content, headers=headers)


class Site:
    """Everything that is served without authentication.

    Args:
        url: MINIAPP_URL.
        host: the origin of the local page that frames the app, if any; see `Overrides.miniapp_host`.

    Attributes:
        prefix: the decoded path of ``url``, without slashes at either end.
        files: the files, keyed by their path relative to ``url``. The page's path is empty.
    """

    def __init__(self, url: str, host: str | None = None) -> None:
        path = urlsplit(url).path.strip("/")
        self.prefix = unquote(path)
        self.files = {
            f"static/{file.relative_to(STATIC_DIR).as_posix()}": File(
                _read_asset(file), _CONTENT_TYPES[file.suffix]
            )
            for file in STATIC_DIR.rglob("*")
            if file.suffix in _CONTENT_TYPES and file.is_file()
        }
        for code in LANGUAGES:
            self.files[f"texts/{code}.json"] = File(dumps(export_strings(code)), "application/json")
        self.files[""] = _build_page(f"/{path}/" if path else "/", host)


def _read_asset(file: Path) -> bytes:
    """Read a file. Comments in code become blank lines, so line numbers in errors still match the source."""
    content = file.read_bytes()
    if file.suffix not in (".js", ".css"):
        return content
    return _COMMENT.sub(lambda comment: b"\n" * comment[0].count(b"\n"), content)


def _build_page(base: str, host: str | None) -> File:
    page = (STATIC_DIR / "index.html").read_text("utf-8")
    # Relative URLs must also resolve when the page is opened without its trailing slash. A redirect cannot do that:
    # behind a proxy that strips the path, the server does not see whether the slash was there.
    page = page.replace("<head>", f'<head><base href="{html.escape(base)}">', 1)
    policy = {
        "default-src": "'none'",
        "script-src": "'self'",
        "style-src": "'self'",
        "img-src": "'self' data:",
        "connect-src": "'self'",
        "base-uri": "'self'",
        "form-action": "'none'",
        "frame-ancestors": TELEGRAM_WEB_ORIGINS if host is None else _local_origins(host),
    }
    header = "; ".join(f"{directive} {sources}" for directive, sources in policy.items())
    return File(page.encode(), "text/html; charset=utf-8", {"Content-Security-Policy": header})


def _local_origins(host: str) -> str:
    """Return the origins of the local host page, which is reachable as both 127.0.0.1 and localhost."""
    return " ".join(dict.fromkeys([host, host.replace("//127.0.0.1:", "//localhost:")]))
