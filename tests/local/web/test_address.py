"""The page's address is private and stable across starts, and is replaced if it may have leaked."""

from __future__ import annotations

import socket
import stat

import pytest

from codemojex.local.access import Address, load_address, save_address
from codemojex.local.telegram import LocalTelegram
from codemojex.local.web import Listener, People, Site, Symbols
from tests.support.ports import held


async def _start_and_get_url(key_file):
    async with LocalTelegram() as telegram:
        site = Site(People(telegram), Symbols({}, ()), Listener(key_file))
        await site.start()
        await site.stop()
        return site.url


async def test_the_address_is_stable_across_starts_and_its_file_is_private(tmp_path):
    key_file = tmp_path / "page.key"
    first = await _start_and_get_url(key_file)
    with held(load_address(key_file).port):
        assert await _start_and_get_url(key_file) == first
    assert stat.S_IMODE(key_file.stat().st_mode) == 0o600
    assert first.startswith("http://127.0.0.1:")


async def test_access_key_differs_per_address_file_and_per_start_without_a_file(tmp_path):
    urls = [await _start_and_get_url(each) for each in (tmp_path / "one", tmp_path / "two", None, None)]
    assert len({url.split("/")[3] for url in urls}) == 4


async def test_a_port_in_use_gives_the_page_a_new_port_and_key(tmp_path):
    # Old tabs reveal the key to whichever program now has the port.
    key_file = tmp_path / "page.key"
    first = await _start_and_get_url(key_file)
    with socket.create_server(("127.0.0.1", load_address(key_file).port)):
        second = await _start_and_get_url(key_file)

    assert first.split("/")[2] != second.split("/")[2]
    assert first.split("/")[3] != second.split("/")[3]
    with held(load_address(key_file).port):
        assert await _start_and_get_url(key_file) == second


@pytest.mark.parametrize("mode", [0o640, 0o604, 0o660])
def test_a_key_file_readable_by_others_is_ignored(tmp_path, mode):
    path = tmp_path / "page.key"
    save_address(path, Address(4_711, "k" * 24))
    assert load_address(path) == Address(4_711, "k" * 24)
    path.chmod(mode)
    assert load_address(path).key != "k" * 24


@pytest.mark.parametrize(
    "text",
    [
        "",
        "{",
        "[]",
        "{}",
        '{"port": 0, "key": "abcdefghijklmnopqrstuvwx"}',
        '{"port": 70000, "key": "abcdefghijklmnopqrstuvwx"}',
        '{"port": "x", "key": "abcdefghijklmnopqrstuvwx"}',
        '{"port": 4711, "key": ""}',
        '{"port": 4711, "key": "../defghijklmnopqrstuvwx"}',
    ],
)
def test_an_invalid_address_file_is_ignored(tmp_path, text):
    path = tmp_path / "page.key"
    path.write_text(text, "utf-8")
    path.chmod(0o600)
    found = load_address(path)
    assert (found.port, len(found.key), "defghi" in found.key) == (0, 24, False)
