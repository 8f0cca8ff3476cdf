"""Rendering messages as JSON for the page: service messages, forwards, replies, pins and files."""

from __future__ import annotations

import pytest

from codemojex.local.telegram import LocalTelegram
from codemojex.local.web import People, rendering
from codemojex.local.web.feed import Feed
from tests.local.telegram.conftest import client


@pytest.fixture
async def crowd():
    async with LocalTelegram() as telegram:
        crowd = People(telegram)
        crowd.settle()
        yield crowd


def _last(crowd, window):
    return rendering.message(crowd.telegram, window.messages[-1])


async def test_membership_changes_render_as_service_texts(crowd):
    ada, bo, cy = crowd.people.values()
    group = next(iter(crowd.groups.values()))
    said = []

    for act in (
        lambda: group.leave(bo),
        lambda: group.join(bo),
        lambda: group.leave(cy, ada),
        lambda: group.join(cy, ada),
        group.remove_bot,
        group.add_bot,
        group.upgrade,
    ):
        act()
        said.append(_last(crowd, group)["service"])

    assert said == [
        "Bo left the group",
        "Bo joined the group",
        "Ada removed Cy",
        "Ada added Cy",
        "Ada removed codemojex",
        "Ada added codemojex",
        "The group became a supergroup",
    ]


async def test_a_forward_shows_its_original_sender(crowd):
    ada, bo, _ = crowd.people.values()
    said = await bo.send("mine")
    channel = crowd.telegram.channel("News", [ada])

    await ada.forward(said)
    by_name = _last(crowd, ada)
    await ada.forward(said, hidden=True)
    hidden = _last(crowd, ada)
    await ada.forward(await ada.say(channel, "post"))
    of_channel = _last(crowd, ada)

    assert [each["forwarded"] for each in (by_name, hidden, of_channel)] == ["Bo", "Bo", "News"]


async def test_a_reply_quotes_the_first_160_characters_of_the_original(crowd):
    ada, *_ = crowd.people.values()
    said = await ada.send("x" * 1_000)

    await ada.send("yes", reply_to=said)

    assert _last(crowd, ada)["reply"] == {"id": said.message_id, "name": "Ada", "text": "x" * 160}


async def test_pinning_and_unpinning_update_the_chat_and_the_feed(crowd):
    ada, *_ = crowd.people.values()
    feed = Feed(crowd.telegram)
    await ada.send("/start")

    async with client(crowd.telegram) as bot:
        board = await bot.send_message(ada.id, "Fruit, 4 of 6\nmore")
        await board.pin()
        said, shown = _last(crowd, ada)["service"], rendering.private(crowd.telegram, ada)["pinned"]
        await board.unpin()

    assert (said, shown) == ("codemojex pinned “Fruit, 4 of 6”", [board.message_id])
    told = [entry["ids"] for entry in feed.since(0) or [] if entry["kind"] == "pinned"]
    assert told == [[board.message_id], []]


async def test_a_file_from_an_earlier_run_is_marked_unavailable(crowd):
    ada, *_ = crowd.people.values()
    await ada.send("hi")
    async with client(crowd.telegram) as bot:
        await bot.send_document(ada.id, b"{}", filename="mine.json", caption="yours")
    here = _last(crowd, ada)

    # A later run has the saved messages but not the files.
    again = People(LocalTelegram())
    gone = rendering.message(again.telegram, ada.messages[-1])

    assert here["document"]["here"]
    assert (here["document"]["name"], here["document"]["bytes"], here["text"]) == ("mine.json", 2, "yours")
    assert not gone["document"]["here"]


async def test_a_rendered_chat_has_only_its_newest_messages(crowd):
    ada, *_ = crowd.people.values()
    for number in range(rendering.SHOWN_MESSAGES + 3):
        await ada.send(f"word {number}")

    shown = rendering.private(crowd.telegram, ada)["messages"]

    assert len(shown) == rendering.SHOWN_MESSAGES
    assert shown[0]["text"] == "word 3"


async def test_names_are_trimmed_truncated_and_never_empty(crowd):
    names = [crowd.meet(name).name for name in ("  ", "x" * 100, " Ann ")]
    titles = [crowd.gather(title, next(iter(crowd.people.values())), []).name for title in (" ", "Ours")]

    assert names == ["Dee", "x" * 64, "Ann"]
    assert titles == ["Group of Ada", "Ours"]
