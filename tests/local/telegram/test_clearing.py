"""A person can delete the messages of their private chat only for themselves."""

from __future__ import annotations


async def test_the_bot_can_edit_and_delete_a_cleared_message_without_the_person_seeing_it(ada, call):
    await ada.send("/start")
    _, body = await call("sendMessage", chat_id=ada.id, text="board")
    target = {"chat_id": ada.id, "message_id": body["result"]["message_id"]}

    await ada.clear_history()
    edit_status, _ = await call("editMessageText", text="result", **target)

    assert (edit_status, ada.messages, [event.text for event in ada.inbox]) == (200, [], ["board"])
    assert (await call("deleteMessage", **target))[0] == 200
