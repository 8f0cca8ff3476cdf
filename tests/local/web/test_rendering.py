"""Rendering messages as JSON for the page: service messages, forwards, replies, pins and files."""

from __future__ import annotations

import pytest

from codemojex.local.telegram import LocalTelegram
from codemojex.local.web import People, rendering
from codemojex.local.web.feed import Feed
from tests.local.telegram.conftest import client


@pytest.fixture
async def roster():
    async with LocalTelegram() as telegram:
        roster = People(telegram)
        roster.add_defaults()
        yield roster


def _render_last(roster, view):
    return rendering.render_message(roster.telegram, view.messages[-1])


async def test_membership_changes_render_as_service_texts(roster):
    ada, bo, cy = roster.people.values()
    group = next(iter(roster.groups.values()))
    texts = []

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
        texts.append(_render_last(roster, group)["service"])

    assert texts == [
        "Bo left the group",
        "Bo joined the group",
        "Ada removed Cy",
        "Ada added Cy",
        "Ada removed codemojex",
        "Ada added codemojex",
        "The group became a supergroup",
    ]


async def test_a_forward_shows_its_original_sender(roster):
    ada, bo, _ = roster.people.values()
    original = await bo.send("mine")
    channel = roster.telegram.channel("News", [ada])

    await ada.forward(original)
    by_name = _render_last(roster, ada)
    await ada.forward(original, hidden=True)
    hidden = _render_last(roster, ada)
    await ada.forward(await ada.say(channel, "post"))
    of_channel = _render_last(roster, ada)

    assert [each["forwarded"] for each in (by_name, hidden, of_channel)] == ["Bo", "Bo", "News"]


async def test_a_reply_quotes_the_first_160_characters_of_the_original(roster):
    ada, *_ = roster.people.values()
    original = await ada.send("x" * 1_000)

    await ada.send("yes", reply_to=original)

    assert _render_last(roster, ada)["reply"] == {"id": original.message_id, "name": "Ada", "text": "x" * 160}


async def test_pinning_and_unpinning_update_the_chat_and_the_feed(roster):
    ada, *_ = roster.people.values()
    feed = Feed(roster.telegram)
    await ada.send("/start")

    async with client(roster.telegram) as bot:
        board = await bot.send_message(ada.id, "Fruit, 4 of 6\nmore")
        await board.pin()
        service_text, shown = (
            _render_last(roster, ada)["service"],
            rendering.render_private_chat(roster.telegram, ada)["pinned"],
        )
        await board.unpin()

    assert (service_text, shown) == ("codemojex pinned “Fruit, 4 of 6”", [board.message_id])
    pinned_ids = [entry["ids"] for entry in feed.since(0) or [] if entry["kind"] == "pinned"]
    assert pinned_ids == [[board.message_id], []]


async def test_a_file_from_an_earlier_run_is_marked_unavailable(roster):
    ada, *_ = roster.people.values()
    await ada.send("hi")
    async with client(roster.telegram) as bot:
        await bot.send_document(ada.id, b"{}", filename="mine.json", caption="yours")
    here = _render_last(roster, ada)

    # A later run has the saved messages but not the files.
    again = People(LocalTelegram())
    gone = rendering.render_message(again.telegram, ada.messages[-1])

    assert here["document"]["here"]
    assert (here["document"]["name"], here["document"]["bytes"], here["text"]) == ("mine.json", 2, "yours")
    assert not gone["document"]["here"]


async def test_a_rendered_chat_has_only_its_newest_messages(roster):
    ada, *_ = roster.people.values()
    for number in range(rendering.MAX_SHOWN_MESSAGES + 3):
        await ada.send(f"word {number}")

    shown = rendering.render_private_chat(roster.telegram, ada)["messages"]

    assert len(shown) == rendering.MAX_SHOWN_MESSAGES
    assert shown[0]["text"] == "word 3"


async def test_names_are_trimmed_truncated_and_never_empty(roster):
    names = [roster.add_person(name).name for name in ("  ", "x" * 100, " Ann ")]
    titles = [roster.add_group(title, next(iter(roster.people.values())), []).name for title in (" ", "Ours")]

    assert names == ["Dee", "x" * 64, "Ann"]
    assert titles == ["Group of Ada", "Ours"]
