"""The web client's people, groups and messages are restored in the next run."""

from __future__ import annotations

import asyncio

import pytest
from telegram import Bot

from codemojex.local.telegram import LocalTelegram, Options
from codemojex.local.web import People, Storage


async def test_people_groups_messages_and_reactions_are_restored(tmp_path):
    path = tmp_path / "page.json"
    before = People(LocalTelegram())
    before.settle()
    ada, bo, _ = before.people.values()
    dee = before.meet("Dée", "ru")
    group = before.gather("Two", ada, [bo])
    await ada.send("in private")
    said = await bo.say(group, "in the group")
    await ada.react(said, "🔥", where=group)

    Storage(before, path).save()
    after = People(LocalTelegram(before.telegram.token))
    Storage(after, path).restore()
    after.settle()

    assert [(each.id, each.name) for each in after.people.values()] == [
        (each.id, each.name) for each in before.people.values()
    ]
    assert after.people[dee.id].user.language_code == "ru"
    assert [each.raw for each in after.people[ada.id].messages] == [each.raw for each in ada.messages]
    again = after.groups[group.id]
    assert [each.raw for each in again.messages] == [each.raw for each in group.messages]
    assert again.chat.members == group.chat.members
    assert again.reactions(said.message_id) == {ada.id: ["🔥"]}
    # The bot may write only to people who had written to it.
    assert after.telegram.chat(ada.id).bot.present
    assert dee.id not in after.telegram.world.chats
    # The bot was already in the groups, so it gets no membership updates.
    assert after.telegram.pending() == [
        each for each in after.telegram.pending() if "my_chat_member" not in each
    ]


async def test_restored_bot_messages_and_reactions_belong_to_the_new_bot(tmp_path):
    # The first run saves a reply from the bot and its reaction to Ada's message.
    path = tmp_path / "page.json"
    async with LocalTelegram() as first:
        before = People(first)
        before.settle()
        ada = next(iter(before.people.values()))
        await ada.send("hello")
        asked = ada.messages[-1]
        async with Bot(first.token, base_url=f"{first.url}/bot") as bot:
            answer = await bot.send_message(ada.id, "hello yourself")
            await bot.set_message_reaction(ada.id, asked.message_id, "👍")
        Storage(before, path).save()

    async with LocalTelegram() as second:
        after = People(second)
        Storage(after, path).restore()
        async with Bot(second.token, base_url=f"{second.url}/bot") as bot:
            await bot.edit_message_text("hello again", ada.id, answer.message_id)

        shown = after.people[ada.id].messages[-1]
        assert (shown.text, shown.sender_id) == ("hello again", second.world.bot.id)
        chat = second.world.chats[ada.id]
        assert chat.reactions[asked.message_id] == {second.world.bot.id: ["👍"]}


@pytest.mark.parametrize(
    "left", [b"", bytes(9), b"{", b"[]", b'{"people": [[]], "groups": []}', b'{"people": "?"}']
)
async def test_an_unreadable_history_file_is_ignored(tmp_path, left):
    path = tmp_path / "page.json"
    path.write_bytes(left)
    crowd = People(LocalTelegram())

    Storage(crowd, path).restore()
    crowd.settle()

    assert [each.name for each in crowd.people.values()] == ["Ada", "Bo", "Cy"]


async def test_history_is_saved_periodically_and_on_cancellation(tmp_path, monkeypatch):
    monkeypatch.setattr("codemojex.local.web.storage._SAVE_EVERY_S", 0.01)
    path = tmp_path / "page.json"
    crowd = People(LocalTelegram())
    crowd.settle()
    ada, *_ = crowd.people.values()
    keeping = asyncio.create_task(Storage(crowd, path).keep())

    await ada.send("first")
    async with asyncio.timeout(60):
        while not (path.exists() and "first" in path.read_text("utf-8")):
            await asyncio.sleep(0.01)
    await ada.send("last words")
    keeping.cancel()
    await asyncio.gather(keeping, return_exceptions=True)

    assert "last words" in path.read_text("utf-8")


async def test_saved_buttons_open_the_mini_app_of_the_next_run(tmp_path):
    path, old_url, new_url = tmp_path / "page.json", "http://127.0.0.1:1001/", "http://127.0.0.1:1002/"
    before = People(LocalTelegram())
    before.settle()
    (ada, *_), (group,) = before.people.values(), before.groups.values()
    old_link = "https://t.me/codemojex_bot?startapp=g_old"
    for view, action in ((ada, {"web_app": {"url": old_url}}), (group, {"url": old_link})):
        markup = {"inline_keyboard": [[{"text": "Open", **action}]]}
        world = before.telegram.world
        world.post(view.chat, world.bot_raw, {"text": "Hi", "reply_markup": markup})
    Storage(before, path).save()

    after = People(LocalTelegram(options=Options(main_web_app=new_url)))
    Storage(after, path, lambda chat_id: f"link to {chat_id}").restore()

    [[private]] = after.people[ada.id].messages[-1].keyboard
    [[shared]] = after.groups[group.id].messages[-1].keyboard
    assert private["web_app"] == {"url": new_url}
    assert shared["url"] == f"link to {group.id}"
