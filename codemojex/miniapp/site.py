"""The public files: the page, and the addresses of its assets."""

from __future__ import annotations

import base64
import hashlib
import html
import re
from pathlib import Path
from urllib.parse import unquote, urlsplit

from codemojex.miniapp.assets import Assets, File, load_assets
from codemojex.miniapp.responses import dumps

STATIC_DIR = Path(__file__).with_name("static")

TELEGRAM_WEB_ORIGIN = "https://web.telegram.org"
_TELEGRAM_WEB_ORIGINS = (TELEGRAM_WEB_ORIGIN, *(f"https://web{client}.telegram.org" for client in "akz"))

# The files that are part of the page itself, by their placeholder in index.html.
_INLINED = {"transport": "platform/transport.js", "boot_script": "boot.js", "boot_style": "boot.css"}
_NOT_DOWNLOADED = {*_INLINED.values(), "types.js"}


class Site:
    """Everything that is served without authentication.

    Args:
        url: MINIAPP_URL.
        host: the origin of the local page that frames the app, if any; see `Overrides.miniapp_host`.
        chat_link: the link to the chat with the bot, which the failure screens offer.

    Attributes:
        prefix: the decoded path of ``url``, without slashes at either end.
        files: the files, keyed by their path relative to ``url``. The page's path is empty. The page uses only hashed
            paths; the others serve other clients of the API.
    """

    def __init__(self, url: str, host: str | None = None, chat_link: str = "https://t.me/") -> None:
        path = urlsplit(url).path.strip("/")
        assets = load_assets(STATIC_DIR)
        self.prefix = unquote(path)
        self.files = {
            "": _build_page(assets, f"/{path}/" if path else "/", host, chat_link),
            **assets.files,
            **{assets.root + name: file.immutable() for name, file in assets.files.items()},
        }


def downloaded_files(assets: Assets) -> list[str]:
    """Return the scripts and style sheets that the page downloads at launch, relative to ``static/``."""
    files = (path.removeprefix("static/") for path in assets.files if path.startswith("static/"))
    return [file for file in files if file not in _NOT_DOWNLOADED]


def _build_page(assets: Assets, base: str, host: str | None, chat_link: str) -> File:
    # Reading a file as text makes its line ends LF, as a browser does before it checks a CSP hash.
    inlined = {name: (STATIC_DIR / path).read_text("utf-8") for name, path in _INLINED.items()}
    values = {
        # Relative URLs must also resolve when the page is opened without its trailing slash. A redirect cannot do that:
        # behind a proxy that strips the path, the server does not see whether the slash was there.
        "base": html.escape(base),
        "chat_link": html.escape(chat_link),
        "boot_data": _boot_data(assets, inlined["boot_script"]),
        **inlined,
    }
    template = (STATIC_DIR / "index.html").read_text("utf-8")
    page = re.sub(r"\{\{(\w+)\}\}", lambda placeholder: values[placeholder[1]], template)
    policy = {
        "default-src": "'none'",
        "script-src": f"'self' {csp_hash(inlined['transport'])} {csp_hash(inlined['boot_script'])}",
        "style-src": f"'self' {csp_hash(inlined['boot_style'])}",
        "img-src": "'self' data:",
        "connect-src": "'self'",
        "base-uri": "'self'",
        "form-action": "'none'",
        "frame-ancestors": " ".join(_TELEGRAM_WEB_ORIGINS if host is None else _local_origins(host)),
    }
    header = "; ".join(f"{directive} {sources}" for directive, sources in policy.items())
    return File(page.encode(), "text/html; charset=utf-8", {"Content-Security-Policy": header})


def _boot_data(assets: Assets, boot_script: str) -> str:
    """Return the JSON that boot.js reads: the files to download, and its own messages in every language."""
    keys = re.findall(r'\bt\("([^"]+)"\)', boot_script)
    data = {
        "root": assets.root,
        "files": downloaded_files(assets),
        "messages": {
            code: {key: strings["messages"][key] for key in keys} for code, strings in assets.strings.items()
        },
    }
    return dumps(data).decode().replace("<", r"\u003c")  # a message must not close the script element


def csp_hash(source: str) -> str:
    """Return the expression by which a Content-Security-Policy allows an inline script or style."""
    return f"'sha256-{base64.b64encode(hashlib.sha256(source.encode()).digest()).decode()}'"


def _local_origins(host: str) -> list[str]:
    """Return the origins of the local host page, which is reachable as both 127.0.0.1 and localhost."""
    return list(dict.fromkeys([host, host.replace("//127.0.0.1:", "//localhost:")]))
