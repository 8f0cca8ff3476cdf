"""No listener fails on a request that is within its limits. `bench.worst_requests` measures their CPU time."""

from __future__ import annotations

import asyncio
import itertools
from dataclasses import replace

import pytest

from bench.worst_requests.cases import FILLERS, worst_case_variants
from bench.worst_requests.listeners import ordinary_requests, send_request

pytestmark = pytest.mark.slow


STRIDE = 19


@pytest.fixture
def game_setup(game_setup):
    return replace(game_setup, miniapp=True)


@pytest.mark.thorough
async def test_malformed_input_in_any_part_of_any_request_causes_no_server_error(game):
    """Each route gets a different sample of the variants, so that together they cover all of them."""
    assert len(FILLERS) % STRIDE
    async with ordinary_requests(game) as requests:
        # The simulated Telegram and its page have no budget, and leave malformed requests to aiohttp's error log.
        for offset, request in enumerate(each for each in requests if not each.listener.startswith("local")):
            assert await send_request(request.port, request.encode()) < 500, request
            for part, variant in itertools.islice(
                worst_case_variants(request), offset % STRIDE, None, STRIDE
            ):
                assert await send_request(request.port, variant.encode()) < 500, (
                    request.listener,
                    request.path,
                    part,
                )
    assert game.log.at_least("error") == []


@pytest.mark.parametrize(
    "content_type", ["a/b" + ";" * 8_000, "(" * 3_000], ids=["semicolons", "parentheses"]
)
async def test_a_content_type_is_not_parsed_as_an_email_header(game, content_type):
    statuses = {}
    async with ordinary_requests(game) as requests:
        for request in requests:
            if request.fields is not None and not request.is_form and request.listener != "local Telegram":
                variant = replace(request, headers={**request.headers, "Content-Type": content_type})
                statuses[request.listener, request.path] = await send_request(request.port, variant.encode())

    assert {listener for listener, _ in statuses} == {"Mini App", "webhook", "local page"}
    assert set(statuses.values()) == {415}


@pytest.mark.parametrize("version", ["x", "1.x", "9" * 5_000], ids=["word", "mixed", "long"])
async def test_metrics_are_served_for_any_requested_format_version(game, version):
    async with ordinary_requests(game) as requests:
        accept = {"Accept": f"application/openmetrics-text;version={version}"}
        scrapes = [replace(each, headers=accept) for each in requests if each.path == "/metrics"]
        statuses = await asyncio.gather(*(send_request(each.port, each.encode()) for each in scrapes))

    assert statuses == [200, 200, 200]


@pytest.mark.parametrize("name", ["Expect", "Upgrade", "Connection"])
async def test_a_header_that_is_not_text_causes_no_server_error(game, name):
    async with ordinary_requests(game) as requests:
        for request in requests:
            variant = replace(request, headers={**request.headers, name: "\udcff"})
            assert await send_request(request.port, variant.encode()) < 500, request
