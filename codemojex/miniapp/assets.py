"""The page's scripts, style sheets and texts, and the version that identifies their content."""

from __future__ import annotations

import copy
import gzip
import hashlib
import re
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from aiohttp import web

from codemojex.config.locales import LANGUAGES
from codemojex.miniapp.responses import DEFAULT_HEADERS, dumps
from codemojex.texts.miniapp import Strings, export_strings

# Only these file types are served. The system's MIME table varies between machines, and with nosniff, browsers reject a
# file that has the wrong type.
_CONTENT_TYPES = {
    ".css": "text/css; charset=utf-8",
    ".js": "text/javascript",  # modules are always UTF-8
    ".json": "application/json",
}
# A launch fetches dozens of these files, so they omit the headers that only affect a document.
_IMMUTABLE_HEADERS = {
    "Cache-Control": "max-age=31536000, immutable",
    "Server": "",  # otherwise aiohttp adds its own and Python's version
    "Vary": "Accept-Encoding",
    "X-Content-Type-Options": "nosniff",
}
_ACCEPTS_GZIP = re.compile(r"\bgzip\b(?!\s*;\s*q=0(?![.0]*[1-9]))", re.IGNORECASE)


class File:
    """A file in memory, which clients revalidate on every use."""

    def __init__(self, content: bytes, content_type: str, headers: Mapping[str, str] | None = None) -> None:
        self.content = content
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
        return web.Response(body=self.content, headers=headers)

    def immutable(self) -> File:
        """Return a copy that clients cache for a year and never revalidate."""
        file = copy.copy(self)
        file._headers = _IMMUTABLE_HEADERS
        return file


@dataclass(frozen=True, slots=True)
class Assets:
    """One version of the assets.

    All files share one hash, so modules can import each other by relative paths and never mix with another version's.
    A process serves only its own hash. Any other is not found, and that response is not cached.

    Attributes:
        root: ``assets/HASH/``. Below it, every path of ``files`` is also served as immutable.
        files: keyed by ``static/PATH`` or ``texts/LANGUAGE.json``.
        strings: the content of the texts, by language.
    """

    root: str
    files: Mapping[str, File]
    strings: Mapping[str, Strings]


@cache
def load_assets(folder: Path) -> Assets:
    """Read and compress the files in ``folder``, and export the texts. This happens once per process."""
    strings = {code: export_strings(code) for code in LANGUAGES}
    contents = {
        f"static/{file.relative_to(folder).as_posix()}": file.read_bytes()
        for file in sorted(folder.rglob("*"))
        if file.suffix in (".css", ".js")
    } | {f"texts/{code}.json": dumps(each) for code, each in strings.items()}
    digests = {path: hashlib.sha256(content).hexdigest() for path, content in contents.items()}
    version = hashlib.sha256(dumps(digests)).hexdigest()[:12]
    files = {path: File(content, _CONTENT_TYPES[Path(path).suffix]) for path, content in contents.items()}
    return Assets(f"assets/{version}/", files, strings)
