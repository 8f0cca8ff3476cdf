"""The page, its assets and its texts."""

from __future__ import annotations

import gzip

import pytest
from aiohttp.test_utils import make_mocked_request

from codemojex.miniapp import site
from codemojex.miniapp.site import STATIC_DIR, File, Site


def page(url: str = "https://game.example", host: str | None = None) -> tuple[str, dict[str, list[str]]]:
    """Return the page and its content security policy."""
    response = Site(url, host).files[""].response(make_mocked_request("GET", "/"))
    directives = [each.split() for each in response.headers["Content-Security-Policy"].split(";")]
    return response.body.decode(), {name: sources for name, *sources in directives}


def test_production_csp_allows_no_external_script_and_only_telegram_as_frame_parent():
    text, policy = page()
    assert policy["default-src"] == ["'none'"]
    assert policy["script-src"] == ["'self'"]
    assert policy["frame-ancestors"] == [f"https://web{each}.telegram.org" for each in ("", "a", "k", "z")]
    assert "unsafe" not in str(policy)
    assert "telegram.org" not in text
    assert '<base href="/">' in text


def test_page_on_a_local_host_loads_nothing_from_telegram():
    text, policy = page(host="http://127.0.0.1:8000")
    assert policy["script-src"] == ["'self'"]
    assert policy["frame-ancestors"] == ["http://127.0.0.1:8000", "http://localhost:8000"]
    assert "telegram.org" not in text + str(policy)


def test_every_asset_of_the_page_has_a_known_type():
    assets = {f"static/{file.relative_to(STATIC_DIR)}" for file in STATIC_DIR.rglob("*.*")}
    source_only = {each for each in assets if each.endswith((".html", ".d.ts", ".json"))}
    assert assets - source_only <= Site("https://game.example").files.keys()


def test_scripts_are_served_without_comments_and_keep_their_line_numbers(tmp_path, monkeypatch):
    monkeypatch.setattr(site, "STATIC_DIR", tmp_path)
    (tmp_path / "index.html").write_text("<head>")
    (tmp_path / "app.js").write_text('/**\n */\n// First.\nrun("/** text */");\n  /** Second. */ stop();\n')
    response = Site("https://x").files["static/app.js"].response(make_mocked_request("GET", "/"))
    assert response.body == b'\n\n\nrun("/** text */");\n stop();\n'


def test_an_upgrade_invalidates_cached_files(tmp_path, monkeypatch):
    monkeypatch.setattr(site, "STATIC_DIR", tmp_path)
    (tmp_path / "index.html").write_text("<head>")

    def get(source: str, headers: dict[str, str]):
        (tmp_path / "app.js").write_text(source)
        return Site("https://x").files["static/app.js"].response(make_mocked_request("GET", "/", headers))

    first = get("old()", {})
    cached = {"If-None-Match": first.headers["ETag"]}
    assert first.headers["Cache-Control"] == "no-cache"
    assert get("old()", cached).status == 304
    assert get("new()", cached).body == b"new()"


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
