"""A document is sent once, with its full content, and in order with the messages around it."""

from __future__ import annotations

import json

import pytest

from tests.outbound.harness import Harness

pytestmark = pytest.mark.slow


async def test_document_is_sent_in_order_with_its_name_and_content(harness: Harness) -> None:
    ada = await harness.person()
    content = json.dumps({"name": "Ada", "guesses": ["🍎🍌🍇🍓🍒🍍"] * 500}, ensure_ascii=False)
    refs = [
        await harness.write_text(ada.id, "Here is all I know of you:"),
        await harness.write(ada.id, "document", {"name": "codemojex.json", "content": content}),
        await harness.write_text(ada.id, "That was it."),
    ]

    async with harness.running():
        await harness.wait_settled(*refs)

    before, file, after = [event.message for event in ada.inbox]
    assert before is not None
    assert file is not None
    assert after is not None
    assert (before.text, after.text) == ("Here is all I know of you:", "That was it.")
    upload = harness.tg.document(file)
    assert (upload.name, upload.content) == ("codemojex.json", content.encode())
    assert (await harness.row(refs[1])).message_id == file.message_id


async def test_document_without_content_does_not_block_its_chat(harness: Harness) -> None:
    ada = await harness.person()
    broken = await harness.write(ada.id, "document", {"name": "codemojex.json"})
    good = await harness.write_text(ada.id, "hello")

    async with harness.running():
        await harness.wait_settled(good)

    assert await harness.is_skipped(broken)
    assert harness.sent_to(ada.id) == ["hello"]
