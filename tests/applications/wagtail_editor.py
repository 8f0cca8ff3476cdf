"""An editor who uses Wagtail's admin over HTTP. Every method fails if its request does."""

from __future__ import annotations

import re
import struct
import zlib

import httpx

from tests.applications.wagtail_site import PASSWORD, Site


class Editor:
    def __init__(self, site: Site, client: httpx.Client) -> None:
        self._site, self._client = site, client
        ((self._home,),) = site.query("SELECT root_page_id FROM wagtailcore_site")
        self._submit("login/", {"username": "editor", "password": PASSWORD})

    def upload(self, name: str) -> int:
        """Add an image, and return its id."""
        self._submit("images/add/", {"title": name}, files={"file": (f"{name}.png", _png())})
        return self._id("wagtailimages_image", name)

    def replace_image(self, id: int, name: str) -> None:
        self._submit(f"images/{id}/", {"title": name}, files={"file": (f"{name}.png", _png())})

    def delete_image(self, id: int) -> None:
        self._submit(f"images/{id}/delete/", {})

    def publish(self, title: str, body: str, picture: int) -> int:
        """Add a page, and return its id."""
        self._submit(f"pages/add/home/article/{self._home}/", _article(title, body, picture))
        return self._id("wagtailcore_page", title)

    def change_page(self, id: int, title: str, body: str, picture: int) -> None:
        self._submit(f"pages/{id}/edit/", _article(title, body, picture))

    def delete_page(self, id: int) -> None:
        self._submit(f"pages/{id}/delete/", {})

    def search(self, word: str) -> list[str]:
        """Return the titles that the public search page lists."""
        page = self._client.get("/search/", params={"query": word}).raise_for_status()
        return sorted(re.findall(r'<a href="/[\w-]+/">(.*?)</a>', page.text))

    def _submit(self, path: str, fields: dict, files: dict | None = None) -> None:
        self._client.get(f"/admin/{path}").raise_for_status()
        fields = fields | {"csrfmiddlewaretoken": self._client.cookies["csrftoken"]}
        reply = self._client.post(f"/admin/{path}", data=fields, files=files)
        assert reply.status_code == 302, f"{path} answered {reply.status_code}"  # 200 is a form with errors

    def _id(self, table: str, title: str) -> int:
        return dict(self._site.query(f"SELECT title, id FROM {table}"))[title]  # noqa: S608


def _article(title: str, body: str, picture: int) -> dict:
    return {"title": title, "slug": title, "body": body, "picture": picture, "action-publish": "1"}


def _png() -> bytes:
    """Return an image of one grey pixel."""
    header = struct.pack(">IIBBBBB", 1, 1, 8, 0, 0, 0, 0)
    chunks = (b"IHDR" + header, b"IDAT" + zlib.compress(b"\0\x80"), b"IEND")
    framed = (
        struct.pack(">I", len(each) - 4) + each + struct.pack(">I", zlib.crc32(each)) for each in chunks
    )
    return b"\x89PNG\r\n\x1a\n" + b"".join(framed)
