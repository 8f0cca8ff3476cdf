"""The server's handling of requests, apart from what any one route does."""

from __future__ import annotations


async def test_authentication_comes_before_routing(game, api):
    ada = await game.person("Ada")
    assert (await api.request(None, "GET", "api/nothing")).error == (401, "auth_missing")
    assert (await api.request(ada, "GET", "api/nothing")).error == (404, "not_found")
