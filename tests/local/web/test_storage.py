"""The web client's people, groups and messages are restored in the next run."""

from __future__ import annotations

import asyncio

import pytest
from telegram import Bot

from codemojex.local.telegram import LocalTelegram, Options
from codemojex.local.web import People, Storage
from tests.support.waiting import until


async def test_people_groups_messages_and_reactions_are_restored(tmp_path):
    path = tmp_path / "page.json"
    before = People(LocalTelegram())
    before.add_defaults()
    ada, bo, _ = before.people.values()
    dee = before.add_person("Dée", "ru")
    group = before.add_group("Two", ada, [bo])
    await ada.send("in private")
    message = await bo.say(group, "in the group")
    await ada.react(message, "🔥", where=group)

    Storage(before, path).save()
    after = People(LocalTelegram(before.telegram.token))
    Storage(after, path).restore()
    after.add_defaults()

    assert [(each.id, each.name) for each in after.people.values()] == [
        (each.id, each.name) for each in before.people.values()
    ]
    assert after.people[dee.id].user.language_code == "ru"
    assert [each.raw for each in after.people[ada.id].messages] == [each.raw for each in ada.messages]
    restored = after.groups[group.id]
    assert [each.raw for each in restored.messages] == [each.raw for each in group.messages]
    assert restored.chat.members == group.chat.members
    assert restored.reactions(message.message_id) == {ada.id: ["🔥"]}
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
        before.add_defaults()
        ada = next(iter(before.people.values()))
        await ada.send("hello")
        question = ada.messages[-1]
        async with Bot(first.token, base_url=f"{first.url}/bot") as bot:
            answer = await bot.send_message(ada.id, "hello yourself")
            await bot.set_message_reaction(ada.id, question.message_id, "👍")
        Storage(before, path).save()

    async with LocalTelegram() as second:
        after = People(second)
        Storage(after, path).restore()
        async with Bot(second.token, base_url=f"{second.url}/bot") as bot:
            await bot.edit_message_text("hello again", ada.id, answer.message_id)

        shown = after.people[ada.id].messages[-1]
        assert (shown.text, shown.sender_id) == ("hello again", second.world.bot.id)
        chat = second.world.chats[ada.id]
        assert chat.reactions[question.message_id] == {second.world.bot.id: ["👍"]}


@pytest.mark.parametrize(
    "content", [b"", bytes(9), b"{", b"[]", b'{"people": [[]], "groups": []}', b'{"people": "?"}']
)
async def test_an_unreadable_history_file_is_ignored(tmp_path, content):
    path = tmp_path / "page.json"
    path.write_bytes(content)
    roster = People(LocalTelegram())

    Storage(roster, path).restore()
    roster.add_defaults()

    assert [each.name for each in roster.people.values()] == ["Ada", "Bo", "Cy"]


async def test_history_is_saved_periodically_and_on_cancellation(tmp_path, monkeypatch):
    monkeypatch.setattr("codemojex.local.web.storage._SAVE_INTERVAL_S", 0.01)
    path = tmp_path / "page.json"
    roster = People(LocalTelegram())
    roster.add_defaults()
    ada, *_ = roster.people.values()
    autosave_task = asyncio.create_task(Storage(roster, path).autosave())

    await ada.send("first")
    await until(lambda: path.exists() and "first" in path.read_text("utf-8"))
    await ada.send("last words")
    autosave_task.cancel()
    await asyncio.gather(autosave_task, return_exceptions=True)

    assert "last words" in path.read_text("utf-8")


async def test_saved_buttons_open_the_mini_app_of_the_next_run(tmp_path):
    path, old_url, new_url = tmp_path / "page.json", "http://127.0.0.1:1001/", "http://127.0.0.1:1002/"
    before = People(LocalTelegram())
    before.add_defaults()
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
