"""Several open copies of the app edit one player's notes."""

from __future__ import annotations

import asyncio

import pytest

pytestmark = pytest.mark.slow


@pytest.fixture
async def notes(game, api):
    """Return a function that saves notes and returns the stored ones. A dot is a spot without a lock."""
    ada = await game.person("Ada")
    path = f"api/games/{(await api.ok(ada, 'POST', 'api/games', {'level': 'first'}))['game']['id']}"

    async def notes(query: str, crossed_out: str, locked: str = "") -> tuple[str, str]:
        body = {"crossed_out": list(crossed_out), "locked": [each.strip(".") or None for each in locked]}
        assert (await api.request(ada, "PUT", f"{path}/notes{query}", body)).status == 204
        stored = (await api.ok(ada, "GET", path))["game"]["notes"]
        return "".join(stored["crossed_out"]), "".join(each or "." for each in stored["locked"])

    return notes


async def test_put_notes_with_only_keeps_the_notes_about_other_symbols(notes):
    assert await notes("?only=🍎,🍌,🍇", "🍎🍒", "🍌🍇🍓") == ("🍎", "🍌🍇..")
    assert await notes("?only=🍒", "🍒") == ("🍎🍒", "🍌🍇..")
    assert await notes("?only=🍎,🍌", "🍌", "...🍎") == ("🍒🍌", ".🍇.🍎")
    assert await notes("?only=🍓,🍎", "", "🍎🍓") == ("🍒🍌", "🍎🍓..")
    assert await notes("?only=", "") == ("🍒🍌", "🍎🍓..")
    assert await notes("", "🍍") == ("🍍", "....")


async def test_simultaneous_edits_are_all_kept(notes):
    await asyncio.gather(*(notes(f"?only={symbol}", symbol) for symbol in "🍎🍌🍇🍓"))

    assert set((await notes("?only=", ""))[0]) == set("🍎🍌🍇🍓")
