"""The address that opens one game in the Mini App."""

from __future__ import annotations

import pytest

from codemojex.outbound.app_links import game_app_link


@pytest.mark.parametrize(
    ("suffix", "expected_suffix"),
    [
        ("/", "/?start=game_7"),
        ("/play/", "/play/?start=game_7"),
        ("/play/?v=a%20b&dark", "/play/?v=a%20b&dark&start=game_7"),
        ("/?start=daily#top", "/?start=game_7#top"),
    ],
)
def test_game_app_link_keeps_the_path_and_other_parameters(suffix: str, expected_suffix: str) -> None:
    assert game_app_link(f"https://example.org{suffix}", 7) == f"https://example.org{expected_suffix}"
