"""Every row of a long list can be reached, in the console and on the command line."""

from __future__ import annotations

import asyncio
import html
import re
from typing import Any
from urllib.parse import parse_qsl

import pytest

import emq
from emq import console
from tests.emq.control.command import lines, run_here
from tests.emq.control.console import HOSTILE, get, press
from tests.emq.core.makers import Maker, pairs

pytestmark = pytest.mark.slow


async def console_pages(jobs: emq.Queue, tab: str, label: str = "Next", **query: str) -> str:
    """Return a page joined with all that its link ``label`` leads to."""
    body = (await get(console.Site(jobs.conn), f"queue/{jobs.name}/{tab}", **query)).body
    link = re.search(rf'href="\?([^"]+)" class="button">{label}<', body)
    if link is None:
        return body
    return body + await console_pages(jobs, tab, label, **dict(parse_qsl(html.unescape(link[1]))))


async def command_pages(url: str, *words: str) -> list[dict[str, Any]]:
    """Return the objects that a command prints, following each hint about a further page."""
    done = await asyncio.to_thread(run_here, (*words, "--json", "--url", url), "", 0)
    hint = re.search(r": (--\S+) (\S+)$", done.stderr, re.MULTILINE)
    return lines(done) + (await command_pages(url, *words, *hint.groups()) if hint else [])


@pytest.mark.thorough
async def test_all_repeats_are_listed(jobs: emq.Queue, valkey_url: str) -> None:
    names = [f"report-{n:04}" for n in range(1_050)]
    for name in names:
        await jobs.repeats.every(name, every_ms=3_600_000, payload="")

    assert sorted(repeat.name for repeat in await jobs.repeats.browse()) == names
    assert sorted(row["name"] for row in await command_pages(valkey_url, "repeats", jobs.name)) == names
    assert re.findall(r">(report-\d+)<", await console_pages(jobs, "repeats")) == names


async def test_all_lanes_and_jobs_are_listed(jobs: emq.Queue, valkey_url: str) -> None:
    items = [(emq.group("CUS", n), *pair) for n, pair in enumerate(pairs(120))]
    await jobs.lanes.enqueue_many(items)
    groups = sorted(group for group, _, _ in items)

    assert re.findall(r'name="group" value="(\w+)"', await console_pages(jobs, "lanes")) == groups
    assert [row["group"] for row in await command_pages(valkey_url, "lanes", jobs.name)] == groups
    assert sorted(row["group"] for row in await command_pages(valkey_url, "browse", jobs.name)) == groups


async def test_all_dead_letters_are_listed(make: Maker, queue: str, valkey_url: str) -> None:
    ids = [(await make.dead()).id for _ in range(5)]

    assert [row["id"] for row in await command_pages(valkey_url, "dead", queue, "-n", "2")] == ids


async def test_all_log_lines_are_listed(make: Maker, jobs: emq.Queue, valkey_url: str) -> None:
    id, log = await make.waiting(), [f"line {n:04}" for n in range(1_050)]
    await make.conn.command("RPUSH", make.keys.logs(id), *log)

    newer, older = await command_pages(valkey_url, "job", jobs.name, id)

    assert older["log"] + newer["log"] == log
    pages = await console_pages(jobs, "job", "Older lines", id=id)
    assert sorted(re.findall(r"line \d+", pages)) == log
    assert ">951 to 1,050 of 1,050<" in pages


async def test_all_finished_children_are_listed(jobs: emq.Queue) -> None:
    parent, *children = pairs(151)
    await jobs.flows.enqueue(emq.Flow(parent, children))
    await jobs.complete_many(await jobs.claim_batch(150))

    pages = await console_pages(jobs, "job", id=parent[0])

    assert re.findall(r">(JOB\w+)</a>", pages) == [id for id, _ in children]


@pytest.mark.parametrize("offset", ["-1", "x", "²", "500", "9" * 5_000], ids=lambda offset: offset[:5])
async def test_bad_offset_still_shows_a_page(jobs: emq.Queue, offset: str) -> None:
    assert (await get(console.Site(jobs.conn), f"queue/{jobs.name}/lanes", offset=offset)).status == 200


async def test_repeat_with_control_characters_can_be_cancelled(jobs: emq.Queue) -> None:
    await jobs.repeats.every(f"{HOSTILE}\r%41", every_ms=3_600_000, payload="")
    (value,) = re.findall(r'name="quoted_name" value="([^"]+)"', await console_pages(jobs, "repeats"))

    await press(console.Site(jobs.conn), f"queue/{jobs.name}/repeats", "cancel", quoted_name=value)

    assert await jobs.repeats.browse() == []
