"""The webhook over real HTTP: authentication, validation, and a 200 response only after the commit."""

from __future__ import annotations

import asyncio
import json
import socket
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager

import httpx
import pytest
from structlog.testing import capture_logs
from telegram import Bot
from telegram.error import InvalidToken

from codemojex.bot import webhook as webhooks
from codemojex.bot.polling import ALLOWED_UPDATES
from codemojex.bot.raw_updates import MAX_BYTES, RawUpdate
from codemojex.bot.webhook import SECRET_HEADER, Webhook, WebhookAddress, kept_secret
from codemojex.concurrency.batcher import Batcher
from codemojex.config.settings import WEBHOOK_SECRET, BadSettings
from codemojex.local.telegram import LocalTelegram
from codemojex.store.errors import StoreDown
from tests.emq.core.constellations import free_ports
from tests.log_events import events
from tests.system.deployment import until

SECRET = "aSecretOfThisTest"
UPDATE = {"update_id": 7, "message": {"text": "🍎"}}


class Book:
    """A fake intake that records batches, blocks until ``open`` is set, and raises any queued ``errors``."""

    def __init__(self) -> None:
        self.batches: list[list[int]] = []
        self.errors: list[Exception] = []
        self.open = asyncio.Event()
        self.open.set()
        self.begun = 0

    async def handle(self, batch: Sequence[RawUpdate]) -> int:
        self.begun += 1
        await self.open.wait()
        if self.errors:
            raise self.errors.pop(0)
        self.batches.append([raw["update_id"] for raw in batch])
        return 1 + self.batches[-1][-1]

    @property
    def taken(self) -> list[int]:
        return [update_id for batch in self.batches for update_id in batch]


@pytest.fixture(autouse=True)
def _hurry(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(webhooks, "_FIRST_WAIT_S", 0.02)


@pytest.fixture
async def telegram() -> AsyncIterator[LocalTelegram]:
    async with LocalTelegram() as running:
        yield running


def free_port() -> int:
    return free_ports(1)[0]


@asynccontextmanager
async def listening(
    telegram: LocalTelegram, book: Book, token: str | None = None
) -> AsyncIterator[WebhookAddress]:
    """Run a webhook and yield its address."""
    port = free_port()
    door = WebhookAddress(f"http://127.0.0.1:{port}/hook", "127.0.0.1", port, SECRET)
    async with Bot(telegram.token, base_url=f"{telegram.url}/bot") as bot:
        webhook = Webhook(bot, book.handle, door)
        task = asyncio.create_task(webhook.run())
        try:
            await until(lambda: _answers(door, task), "the webhook listens")
            yield door
        finally:
            webhook.stop()
            await task


async def _answers(door: WebhookAddress, task: asyncio.Task[None]) -> bool:
    if task.done():
        await task
    try:
        socket.create_connection((door.host, door.port), 1).close()
    except OSError:
        return False
    return True


async def post(
    door: WebhookAddress, body: bytes | None = None, path: str = "/hook", **headers: str
) -> httpx.Response:
    """Post an update as Telegram does. ``headers`` override the defaults, and an empty value omits the header."""
    sent = {"Content-Type": "application/json", SECRET_HEADER: SECRET}
    sent |= {name.replace("_", "-"): value for name, value in headers.items()}
    async with httpx.AsyncClient(timeout=60, verify=False) as http:
        return await http.post(
            f"http://127.0.0.1:{door.port}{path}",
            content=json.dumps(UPDATE).encode() if body is None else body,
            headers={name: value for name, value in sent.items() if value},
        )


async def _true(value: bool) -> bool:
    return value


async def test_what_is_sent_arrives_and_what_waited_is_not_dropped(telegram):
    # This message is sent before the webhook is running.
    ada, book = telegram.person("Ada"), Book()
    await ada.send("before")

    async with listening(telegram, book):
        await ada.send("after")
        await until(lambda: _true(len(book.taken) == 2), "both are taken")
        await until(lambda: _true(not telegram.pending()), "both are confirmed")

        assert sorted(telegram.world.updates.allowed) == sorted(ALLOWED_UPDATES)
        assert [delivery.status for delivery in telegram.deliveries] == [200, 200]


async def test_the_webhook_stays_set_when_the_process_leaves(telegram):
    async with listening(telegram, Book()) as door:
        await until(lambda: _true(telegram.world.courier.webhook is not None), "the webhook is set")

    assert telegram.world.courier.webhook is not None
    assert telegram.world.courier.webhook.url == door.url


@pytest.mark.parametrize(
    ("headers", "status"),
    [
        ({}, 200),
        ({"Content_Type": "application/json; charset=utf-8"}, 200),
        ({"Content_Type": 'Application/JSON;charset="UTF-8"; x=y'}, 200),
        ({"Content_Type": "text/plain"}, 415),
        ({"Content_Type": ""}, 415),
        ({"X_Telegram_Bot_Api_Secret_Token": ""}, 401),
        ({"X_Telegram_Bot_Api_Secret_Token": "aSecretOfThisTesT"}, 403),
        ({"X_Telegram_Bot_Api_Secret_Token": SECRET + "x"}, 403),
    ],
    ids=str,
)
async def test_who_may_post_and_what(telegram, headers, status):
    book = Book()
    async with listening(telegram, book) as door:
        assert (await post(door, **headers)).status_code == status
    assert book.taken == ([7] if status == 200 else [])


@pytest.mark.parametrize(
    ("body", "status"),
    [
        (b"", 400),
        (b"{", 400),
        (b"[]", 400),
        (b'{"update_id": "7"}', 400),
        (b'{"update_id": 7, "message": ' + b"[" * 5_000 + b"]" * 5_000 + b"}", 400),
        (b'{"update_id": 7, "x": "' + b"a" * (MAX_BYTES - 25) + b'"}', 200),
        (b'{"update_id": 7, "x": "' + b"a" * MAX_BYTES + b'"}', 413),
    ],
    ids=lambda value: str(value) if isinstance(value, int) else repr(value[:24]),
)
async def test_a_body_that_is_no_update_is_refused(telegram, body, status):
    book = Book()
    async with listening(telegram, book) as door:
        assert (await post(door, body)).status_code == status
    assert book.taken == ([7] if status == 200 else [])


async def test_only_the_path_of_the_webhook_answers_and_only_to_posts(telegram):
    async with listening(telegram, Book()) as door:
        assert (await post(door, path="/")).status_code == 404
        assert (await post(door, path="/hook/7")).status_code == 404
        async with httpx.AsyncClient(timeout=60, verify=False) as http:
            assert (await http.get(door.url)).status_code == 405


async def test_nothing_is_answered_before_it_is_committed(telegram):
    # Block the commit.
    book = Book()
    book.open.clear()
    async with listening(telegram, book) as door:
        posting = asyncio.create_task(post(door))
        await until(lambda: _true(book.begun == 1), "the intake has it")

        assert not posting.done()
        book.open.set()
        assert (await posting).status_code == 200


async def test_what_arrives_during_a_commit_makes_one_batch(telegram, monkeypatch):
    book, asked = Book(), []
    ask = Batcher.ask

    async def noted(self, item):
        asked.append(item)
        return await ask(self, item)

    monkeypatch.setattr(Batcher, "ask", noted)
    book.open.clear()
    async with listening(telegram, book) as door:
        first = asyncio.create_task(post(door))
        await until(lambda: _true(book.begun == 1), "the first is being committed")

        bodies = [json.dumps({"update_id": n}).encode() for n in range(8, 28)]
        others = [asyncio.create_task(post(door, body)) for body in bodies]
        await until(lambda: _true(len(asked) == 21), "they wait in this process")
        book.open.set()
        answers = [await each for each in (first, *others)]

    assert {answer.status_code for answer in answers} == {200}
    assert book.batches[0] == [7]
    assert len(book.batches) <= 3
    assert sorted(book.taken) == list(range(7, 28))


async def test_while_the_database_is_down_nothing_is_confirmed_and_all_comes_again(telegram):
    ada, book = telegram.person("Ada"), Book()
    book.errors = [StoreDown("away")]

    with capture_logs() as said:
        async with listening(telegram, book):
            await ada.send("hello")
            await until(lambda: _true(len(book.taken) == 1), "it is taken after all")

    assert [delivery.status for delivery in telegram.deliveries][:1] == [503]
    assert len(events(said, "webhook.database_unavailable")) == 1


async def test_a_fault_of_the_intake_confirms_nothing_and_ends_nothing(telegram):
    book = Book()
    book.errors = [RuntimeError("a bug")]

    async with listening(telegram, book) as door:
        assert (await post(door)).status_code == 500
        assert (await post(door)).status_code == 200


async def test_what_is_in_hand_at_the_stop_is_committed_and_answered(telegram):
    book = Book()
    book.open.clear()
    async with listening(telegram, book) as door:
        posting = asyncio.create_task(post(door))
        await until(lambda: _true(book.begun == 1), "the intake has it")

        # The webhook stops while the commit is in flight.
        asyncio.get_running_loop().call_later(0.3, book.open.set)

    assert (await posting).status_code == 200
    assert book.taken == [7]


@pytest.mark.parametrize("fault", [{"status": 500}, {"status": 429, "retry_after": 1}], ids=str)
async def test_trouble_when_the_webhook_is_set_is_waited_out(telegram, fault):
    telegram.fail_next("setWebhook", **fault)
    ada, book = telegram.person("Ada"), Book()

    async with listening(telegram, book):
        await ada.send("hello")

        await until(lambda: _true(len(book.taken) == 1), "it is taken")


async def test_an_address_that_is_taken_is_said_in_one_sentence(telegram):
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        door = WebhookAddress("http://127.0.0.1/hook", "127.0.0.1", port, SECRET)

        with pytest.raises(BadSettings, match=rf"WEBHOOK_LISTEN: cannot listen on 127.0.0.1:{port}"):
            await Webhook(None, Book().handle, door).run()  # type: ignore[arg-type]


async def test_a_token_that_is_refused_ends_the_webhook(telegram):
    port = free_port()
    bot = Bot("7000000009:wrong", base_url=f"{telegram.url}/bot")
    await bot.request.initialize()

    with pytest.raises(InvalidToken):
        await Webhook(
            bot, Book().handle, WebhookAddress("http://127.0.0.1/hook", "127.0.0.1", port, SECRET)
        ).run()
    await bot.request.shutdown()


def test_the_secret_is_in_no_representation_of_the_door():
    assert SECRET not in repr(WebhookAddress("https://example.org/hook", "127.0.0.1", 8080, SECRET))


@pytest.mark.parametrize("left", [b"", bytes(43), b"\xff\xfe", b"two words"])
def test_a_kept_secret_that_was_damaged_is_made_anew_and_never_empty(tmp_path, left):
    path = tmp_path / "webhook.secret"
    path.write_bytes(left)

    secret = kept_secret(path)

    assert WEBHOOK_SECRET.fullmatch(secret)
    assert kept_secret(path) == secret
