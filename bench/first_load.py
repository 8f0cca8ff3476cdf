"""Measure how many files and compressed bytes a browser downloads when it first opens the Mini App."""

from __future__ import annotations

from aiohttp.test_utils import make_mocked_request

from codemojex.miniapp.site import File, Site


def measure() -> dict[str, int]:
    """Return the number of files and their compressed bytes: all assets plus the largest translation file.

    This is an upper bound, because the page may not need every asset at startup. Telegram's script is not included.
    """
    sizes = {path: _compressed_size(file) for path, file in Site("https://miniapp.invalid/").files.items()}
    catalog_sizes = [size for path, size in sizes.items() if path.startswith("texts/")]
    loaded_sizes = [
        max(catalog_sizes),
        *(size for path, size in sizes.items() if not path.startswith("texts/")),
    ]
    return {"files": len(loaded_sizes), "bytes": sum(loaded_sizes)}


def _compressed_size(file: File) -> int:
    response = file.response(make_mocked_request("GET", "/", {"Accept-Encoding": "gzip"}))
    return response.content_length or 0
