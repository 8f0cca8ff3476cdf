"""The address that opens one game in the Mini App."""

from __future__ import annotations

import pytest

from codemojex.texts.app_buttons import app_address


@pytest.mark.parametrize(
    ("suffix", "expected_suffix"),
    [
        ("/", "/?start=game_7"),
        ("/play/", "/play/?start=game_7"),
        ("/play/?v=a%20b&dark", "/play/?v=a%20b&dark&start=game_7"),
        ("/?start=daily#top", "/?start=game_7#top"),
    ],
)
def test_app_address_keeps_the_path_and_other_parameters(suffix: str, expected_suffix: str) -> None:
    assert app_address(f"https://example.org{suffix}", "game_7") == f"https://example.org{expected_suffix}"
