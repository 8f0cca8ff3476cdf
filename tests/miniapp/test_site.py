"""The page, its assets and its texts."""

from __future__ import annotations

import gzip
import json
import re

import pytest
from aiohttp.test_utils import make_mocked_request

from codemojex.miniapp import site
from codemojex.miniapp.assets import File, load_assets
from codemojex.miniapp.site import STATIC_DIR, Site
from tests.miniapp.upgrades import upgraded_page


def page(url: str = "https://game.example", host: str | None = None) -> tuple[str, dict[str, list[str]]]:
    """Return the page and its content security policy."""
    response = Site(url, host).files[""].response(make_mocked_request("GET", "/"))
    directives = [each.split() for each in response.headers["Content-Security-Policy"].split(";")]
    return response.body.decode(), {name: sources for name, *sources in directives}


def test_production_csp_allows_no_external_script_and_only_telegram_as_frame_parent():
    text, policy = page()
    assert policy["default-src"] == ["'none'"]
    assert [each for each in policy["script-src"] if not each.startswith("'sha256-")] == ["'self'"]
    assert policy["frame-ancestors"] == [f"https://web{each}.telegram.org" for each in ("", "a", "k", "z")]
    assert "unsafe" not in str(policy)
    assert "telegram.org" not in text
    assert '<base href="/">' in text


def test_page_on_a_local_host_loads_nothing_from_telegram():
    text, policy = page(host="http://127.0.0.1:8000")
    assert policy["script-src"] == page()[1]["script-src"]
    assert policy["frame-ancestors"] == ["http://127.0.0.1:8000", "http://localhost:8000"]
    assert "telegram.org" not in text + str(policy)


def test_every_asset_of_the_page_has_a_known_type():
    assets = {f"static/{file.relative_to(STATIC_DIR)}" for file in STATIC_DIR.rglob("[!.]*.*")}
    source_only = {each for each in assets if each.endswith((".html", ".d.ts", ".json"))}
    assert assets - source_only <= Site("https://game.example").files.keys()


def test_scripts_and_style_sheets_are_served_as_they_are_written():
    files = load_assets(STATIC_DIR).files
    for path in ("main.js", "styles/base.css"):
        assert files[f"static/{path}"].content == (STATIC_DIR / path).read_bytes()


@pytest.mark.slow
def test_the_csp_allows_the_inline_code_of_a_checkout_with_crlf_line_ends(tmp_path, monkeypatch):
    monkeypatch.setattr(site, "STATIC_DIR", upgraded_page(tmp_path))
    for file in site.STATIC_DIR.glob("boot.*"):
        file.write_bytes(file.read_bytes().replace(b"\n", b"\r\n"))

    text, policy = page()

    inlined = re.findall(r"<(script|style)>(.*?)</\1>", text.replace("\r\n", "\n"), re.DOTALL)
    assert [site.csp_hash(code) in policy[f"{tag}-src"] for tag, code in inlined] == [True] * 3


def test_the_page_downloads_every_module_and_style_sheet_that_it_does_not_contain():
    text, _ = page()
    files = json.loads(re.search('id="boot-data".*?>(.*?)</script>', text)[1])["files"]
    sources = {file.relative_to(STATIC_DIR).as_posix() for file in STATIC_DIR.rglob("[!.]*.*")}
    others = {each for each in sources - set(files) if not each.endswith((".html", ".d.ts"))}
    assert others == {"boot.css", "boot.js", "platform/transport.js", "types.js"}


@pytest.mark.slow
def test_only_the_current_hash_is_served_and_only_hashed_paths_are_immutable(tmp_path, monkeypatch):
    old_site, old_root = Site("https://x"), load_assets(STATIC_DIR).root
    monkeypatch.setattr(site, "STATIC_DIR", upgraded_page(tmp_path))
    new_site, new_root = Site("https://x"), load_assets(site.STATIC_DIR).root

    def get(served: Site, path: str, headers: dict[str, str] | None = None):
        return served.files[path].response(make_mocked_request("GET", "/", headers))

    assert [path for path in new_site.files if path.startswith(old_root)] == []
    for path in ("static/main.js", "static/styles/base.css", "texts/ru.json"):
        assert get(new_site, new_root + path).body == get(new_site, path).body
        assert get(new_site, new_root + path).headers["Cache-Control"] == "max-age=31536000, immutable"
    for path in ("", "static/main.js"):
        first = get(old_site, path)
        cached = {"If-None-Match": first.headers["ETag"]}
        assert first.headers["Cache-Control"] == "no-cache"
        assert (get(old_site, path, cached).status, get(new_site, path, cached).status) == (304, 200)


@pytest.mark.parametrize(
    ("accepted", "compressed"),
    [
        ("gzip, deflate, br", True),
        ("GZIP;q=0.5", True),
        ("gzip;q=0", False),
        ("gzip; q=0.0, br", False),
        ("", False),
    ],
)
def test_a_file_is_compressed_only_if_the_client_accepts_it(accepted, compressed):
    response = File(b"text", "text/css").response(
        make_mocked_request("GET", "/", {"Accept-Encoding": accepted})
    )
    assert ("Content-Encoding" in response.headers) is compressed
    assert (gzip.decompress(response.body) if compressed else response.body) == b"text"
