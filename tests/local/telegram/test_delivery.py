"""getUpdates: delivery, confirmation by offset, long polling and injected updates."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest
import telegram
from hypothesis import given
from hypothesis import strategies as st
from telegram.error import Conflict

from codemojex.local.telegram import LocalTelegram, Person
from codemojex.local.telegram.updates import UpdateQueue
from tests.local.telegram.conftest import client
from tests.support.waiting import until


async def wait_for_poll(tg: LocalTelegram) -> None:
    """Wait until a poll is held."""
    await until(lambda: tg.polling)


async def test_an_update_is_redelivered_until_a_higher_offset_confirms_it(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    for text in ("one", "two", "three"):
        await ada.send(text)

    first = await bot.get_updates(timeout=0)
    again = await bot.get_updates(timeout=0)
    rest = await bot.get_updates(offset=first[0].update_id + 1, timeout=0)

    assert [update.message.text for update in first if update.message] == ["one", "two", "three"]
    assert [update.update_id for update in again] == [update.update_id for update in first]
    assert [update.update_id for update in rest] == [update.update_id for update in first[1:]]
    assert [update["message"]["text"] for update in tg.pending()] == ["two", "three"]


@pytest.mark.slow
@given(
    st.lists(
        st.one_of(
            st.just("arrive"),
            st.tuples(st.integers(-4, 12), st.integers(-1, 101)),
        ),
        max_size=30,
    )
)
def test_only_an_offset_above_an_update_confirms_it(steps: list[str | tuple[int, int]]) -> None:
    async def check() -> None:
        queue, expected, arrived = UpdateQueue(), [], 0
        for step in steps:
            if isinstance(step, str):
                arrived += 1
                queue.push({"update_id": arrived, "message": {}})
                expected.append(arrived)
                continue
            offset, limit = step
            batch = await queue.take(offset, limit, 0)
            if offset < 0:
                expected = expected[offset:]
            expected = [number for number in expected if number >= offset]
            size = limit if 0 < limit <= 100 else 100
            assert [update["update_id"] for update in batch] == expected[:size]
            assert [update["update_id"] for update in queue.pending()] == expected

    asyncio.run(check())


async def test_a_batch_holds_at_most_limit_updates(ada: Person, bot: telegram.Bot) -> None:
    for number in range(105):
        await ada.send(f"message {number}")

    assert len(await bot.get_updates(limit=7, timeout=0)) == 7
    assert len(await bot.get_updates(timeout=0)) == 100
    assert len(await bot.get_updates(offset=-2, timeout=0)) == 2


async def test_long_poll_returns_as_soon_as_an_update_arrives(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    poll = asyncio.create_task(bot.get_updates(timeout=50))
    await wait_for_poll(tg)
    assert not poll.done()

    await ada.send("now")

    (update,) = await asyncio.wait_for(poll, 60)
    assert update.message is not None
    assert update.message.text == "now"


@pytest.mark.slow
async def test_long_poll_returns_no_updates_on_timeout(bot: telegram.Bot) -> None:
    started = asyncio.get_running_loop().time()
    assert await bot.get_updates(timeout=1) == ()
    assert 0.9 < asyncio.get_running_loop().time() - started < 20


async def test_second_poller_terminates_the_first_poll_with_409(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    first = asyncio.create_task(bot.get_updates(timeout=30))
    await wait_for_poll(tg)

    second = asyncio.create_task(bot.get_updates(timeout=30))

    with pytest.raises(Conflict, match="terminated by other getUpdates request; make sure that only one"):
        await asyncio.wait_for(first, 60)
    await ada.send("to the second")
    assert len(await asyncio.wait_for(second, 60)) == 1


async def test_a_disconnected_poller_does_not_consume_updates(tg: LocalTelegram, ada: Person) -> None:
    async with client(tg) as killed:
        poll = asyncio.create_task(killed.get_updates(timeout=30))
        await wait_for_poll(tg)
        poll.cancel()
        await asyncio.gather(poll, return_exceptions=True)

    await ada.send("for whoever comes")

    async with client(tg) as next_one:
        assert len(await next_one.get_updates(timeout=1)) == 1


async def test_a_kind_missing_from_allowed_updates_is_never_queued(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    await bot.get_updates(timeout=0, allowed_updates=["message"])
    message = await ada.send("hello")

    await ada.edit(message, "hello!")
    await ada.block()
    await bot.get_updates(timeout=0)  # without allowed_updates, the earlier list still applies
    await ada.unblock()

    assert [set(update) - {"update_id"} for update in tg.pending()] == [{"message"}]
    assert (await bot.get_webhook_info()).allowed_updates == ("message",)


async def test_delete_webhook_can_drop_pending_updates(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    await ada.send("old news")
    assert (await bot.get_webhook_info()).pending_update_count == 1

    await bot.delete_webhook(drop_pending_updates=True)

    assert tg.pending() == []


@pytest.mark.slow
async def test_ids_never_repeat_across_restarts_with_one_state_file(tmp_path: Path) -> None:
    state, updates, messages, people = tmp_path / "telegram.json", [], [], []

    for _ in range(3):
        tg = LocalTelegram(state=state)
        person = tg.person("Ada")
        people.append(person.id)
        for number in range(1_200):
            messages.append((await person.send(f"{number}")).message_id)
        updates += [update["update_id"] for update in tg.pending()]

    assert len(set(updates)) == len(set(messages)) == 3_600
    assert updates == sorted(updates)
    assert messages == sorted(messages)
    assert len(set(people)) == 3


async def test_ids_do_not_go_back_after_the_state_file_is_lost(tmp_path: Path) -> None:
    state = tmp_path / "telegram.json"
    before = (await LocalTelegram(state=state).person("Ada").send("1")).message_id

    state.unlink()
    after = (await LocalTelegram(state=state).person("Ada").send("2")).message_id

    assert before > 10_000_000
    assert after >= before


async def test_an_injected_duplicate_is_delivered_once_regardless_of_the_offset(
    tg: LocalTelegram, bot: telegram.Bot
) -> None:
    chat = {"id": 5000000101, "type": "private", "first_name": "Ada"}
    message = {
        "message_id": 11,
        "date": 1796000000,
        "chat": chat,
        "from": {**chat, "is_bot": False},
        "text": "x",
    }
    message["from"] = {"id": 5000000101, "is_bot": False, "first_name": "Ada"}
    tg.inject({"update_id": 900001, "message": message})
    await bot.get_updates(timeout=0)
    await bot.get_updates(offset=900002, timeout=0)
    assert tg.pending() == []

    tg.inject({"update_id": 900001, "message": message})

    (again,) = await bot.get_updates(offset=900002, timeout=0)
    assert again.update_id == 900001
    assert await bot.get_updates(offset=900002, timeout=0) == ()
    later = await tg.person("Bo").send("new")
    assert tg.pending()[-1]["update_id"] == 900002
    assert later.message_id == 12
    assert (await bot.send_message(5000000101, "seen you", reply_to_message_id=11)).reply_to_message


async def test_an_unknown_update_kind_is_delivered_with_no_known_fields(
    tg: LocalTelegram, bot: telegram.Bot
) -> None:
    tg.inject({"update_id": 900030, "brand_new_thing": {"x": 1}})

    (update,) = await bot.get_updates(timeout=0)
    assert update.effective_chat is None
    assert update.message is None
