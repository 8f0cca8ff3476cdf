"""The programs in each release's documentation still run, with warnings as errors."""

import runpy

import pytest
from aiohttp.test_utils import TestClient, TestServer

from emq.embedded.temporary import temporary_server
from tests.compat.frozen import WITH_FRAGMENTS, programs
from tests.docs.files import PAGES as CURRENT_PAGES
from tests.docs.reader import BLOCK, Reader

pytestmark = [pytest.mark.slow, pytest.mark.thorough]


PAGES = programs()
FLOWS = [name for name, text in PAGES.items() if "(game):\n" in text]
# tests/docs runs these in the same way, so a frozen page needs its own run only once the current page differs.
CURRENT = [
    BLOCK.findall(text) for page in CURRENT_PAGES if "\nimport emq\n" in (text := page.read_text("utf-8"))
]
PROGRAMS = [name for name, text in PAGES.items() if name not in FLOWS and BLOCK.findall(text) not in CURRENT]


@pytest.mark.parametrize("page", PROGRAMS)
def test_documented_emq_programs_print_their_documented_output(page, tmp_path, valkey_url, queue):
    if not page.startswith(WITH_FRAGMENTS):
        with temporary_server() as url:
            Reader(tmp_path, url).run_page(PAGES[page])
        return
    for number, (language, text) in enumerate(BLOCK.findall(PAGES[page])):
        # Each program of 80f80da expects an empty queue; on later pages they build on each other.
        reader = Reader(tmp_path, valkey_url, f"{queue}.{number}" if page.startswith("80f80da") else queue)
        reader.run_block(language, text)
    reader.run_tests()


@pytest.mark.parametrize("page", FLOWS)
def test_documented_game_flows_pass(page, tmp_path, valkey_url, queue):
    flows = "".join(text for language, text in BLOCK.findall(PAGES[page]) if language == "python")
    (tmp_path / "test_flows.py").write_text(flows, "utf-8")
    if "miniapp=True" in flows:  # the app changes the chat's buttons and links
        mark = "\npytestmark = pytest.mark.game(miniapp=True)\n"
        (tmp_path / "test_flows_with_app.py").write_text(flows + mark, "utf-8")
    (tmp_path / "pytest.ini").write_text(
        "[pytest]\nasyncio_mode = auto\nasyncio_default_fixture_loop_scope = function"
    )

    Reader(tmp_path, valkey_url, queue).run_tests()


async def test_documented_web_app_enqueues_a_burst(tmp_path, valkey_url, queue):
    blocks = BLOCK.findall(PAGES["2272a5b/docs-emq-producing.md"])
    [source] = [text for _, text in blocks if text.startswith("# app.py")]
    Reader(tmp_path, valkey_url, queue).run_block("python", source)

    async with TestClient(TestServer(runpy.run_path(str(tmp_path / "app.py"))["app"])) as client:
        response = await client.post("/invitations", json=["Ada", "Bert"])
        assert await response.json() == ["enqueued", "enqueued"]
