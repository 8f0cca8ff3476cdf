"""The local Telegram with a real python-telegram-bot Application, and as a separate process."""

from __future__ import annotations

import asyncio
import json
import signal
import subprocess
import sys
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import httpx
import pytest
from telegram import Update
from telegram.ext import Application, CallbackQueryHandler, CommandHandler, ContextTypes

from codemojex.local.telegram import LocalTelegram, Person

pytestmark = pytest.mark.slow

Context = ContextTypes.DEFAULT_TYPE


async def test_a_ptb_application_replies_over_long_polling(tg: LocalTelegram, ada: Person) -> None:
    async def new(update: Update, context: Context) -> None:
        assert update.message is not None
        await update.message.reply_html("<b>Go</b>", do_quote=True)

    async def pressed(update: Update, context: Context) -> None:
        assert update.callback_query is not None
        await update.callback_query.answer("ok")

    app = Application.builder().token(tg.token).base_url(f"{tg.url}/bot").build()
    app.add_handler(CommandHandler("new", new))
    app.add_handler(CallbackQueryHandler(pressed))
    async with app:
        assert app.updater is not None
        await app.updater.start_polling(allowed_updates=Update.ALL_TYPES)
        await app.start()

        command = await ada.send("/new")
        event = await ada.heard("Go")

        assert event.message is not None
        assert event.message.raw["reply_to_message"]["message_id"] == command.message_id
        await app.updater.stop()
        await app.stop()
    assert tg.pending() == []
    assert {request.status for request in tg.requests} == {200}


class Control:
    """The control API of a local Telegram in another process."""

    def __init__(self, client: httpx.AsyncClient, announcement: dict[str, str]) -> None:
        self._client = client
        self.url, self.token, self.control = (
            announcement["url"],
            announcement["token"],
            announcement["control"],
        )

    async def __call__(self, http_method: str, path: str, **body: Any) -> Any:
        response = await self._client.request(http_method, f"{self.control}/{path}", json=body or None)
        return response.json()

    async def bot(self, method: str, **params: Any) -> Any:
        return (await self._client.post(f"{self.url}/bot{self.token}/{method}", json=params)).json()


def _start_server(state: Path) -> tuple[subprocess.Popen[str], dict[str, str]]:
    process = subprocess.Popen(
        [sys.executable, "-m", "codemojex.local.telegram", "--state", str(state)],
        stdout=subprocess.PIPE,
        text=True,
    )
    assert process.stdout is not None
    return process, json.loads(process.stdout.readline())


@pytest.fixture
async def control(tmp_path: Path) -> AsyncIterator[Control]:
    process, announcement = _start_server(tmp_path / "state.json")
    async with httpx.AsyncClient() as client:
        yield Control(client, announcement)
    process.send_signal(signal.SIGTERM)
    assert process.wait(60) == 0
    assert process.stdout is not None
    process.stdout.close()


@pytest.mark.thorough
async def test_the_control_api_performs_user_actions_and_returns_the_resulting_state(
    control: Control,
) -> None:
    ada = (await control("POST", "people", name="Ada"))["id"]
    first = await control("POST", f"people/{ada}/send", text="/new", at=1796000000)
    button = {"inline_keyboard": [[{"text": "go", "callback_data": "go"}]]}

    sent = await control.bot("sendMessage", chat_id=ada, text="hi", reply_markup=button)
    message_id = sent["result"]["message_id"]
    await control("POST", f"people/{ada}/press", message_id=message_id, button="go")
    await control("POST", f"people/{ada}/send", text="re", reply_to=message_id)
    await control("POST", f"people/{ada}/edit", message_id=first["message_id"], text="/help")
    await control("POST", f"people/{ada}/dice", emoji="🎯", value=4)
    await control("POST", f"people/{ada}/start", payload="x")
    await control("POST", f"people/{ada}/block")
    refused = await control.bot("sendMessage", chat_id=ada, text="hi")
    await control("POST", f"people/{ada}/unblock")
    await control("POST", "updates", updates=[{"brand_new": {}}])

    assert (first["text"], first["date"]) == ("/new", 1796000000)
    assert refused["error_code"] == 403
    kinds = [next(k for k in update if k != "update_id") for update in await control("GET", "pending")]
    assert kinds == [
        "message",
        "callback_query",
        "message",
        "edited_message",
        "message",
        "message",
        "my_chat_member",
        "my_chat_member",
        "brand_new",
    ]
    inbox = await control("GET", f"people/{ada}/inbox?since=0")
    assert [event["text"] for event in inbox] == ["hi"]
    assert len(await control("GET", f"chats/{ada}")) == 5
    assert [each["status"] for each in await control("GET", "requests?method=sendMessage")] == [200, 403]
    assert (await control("GET", "health"))["requests"] == 2
    assert [each["first_name"] for each in await control("GET", "people")] == ["Ada"]


@pytest.mark.thorough
async def test_the_control_api_injects_faults_and_reports_invalid_requests(control: Control) -> None:
    ada = (await control("POST", "people", name="Ada", known=True))["id"]
    await control("POST", "faults", kind="refuse", method="sendMessage", status=429, retry_after_s=3)
    await control("POST", "faults", kind="hang")

    throttled = await control.bot("sendMessage", chat_id=ada, text="x")
    await control("DELETE", "faults")

    assert throttled["parameters"] == {"retry_after": 3}
    assert (await control.bot("sendMessage", chat_id=ada, text="x"))["ok"]
    assert "unknown fault field 'colour'" in (await control("POST", "faults", kind="lose", colour=1))["error"]
    assert "there is no person 1" in (await control("GET", "people/1/inbox"))["error"]
    assert "empty message" in (await control("POST", f"people/{ada}/send", text=" "))["error"]
    assert "no POST nowhere" in (await control("POST", "nowhere"))["error"]


@pytest.mark.thorough
async def test_unconfirmed_updates_survive_a_killed_poller(control: Control) -> None:
    ada = (await control("POST", "people", name="Ada"))["id"]
    for number in range(3):
        await control("POST", f"people/{ada}/send", text=f"guess {number}")
    program = (
        "import sys, httpx\n"
        "print(len(httpx.get(sys.argv[1], params={'timeout': 9}).json()['result']), flush=True)\n"
        "httpx.get(sys.argv[1], params={'timeout': 50, 'offset': 0}, timeout=60)\n"
        "sys.stdin.read()\n"
    )
    address = f"{control.url}/bot{control.token}/getUpdates"
    poller = await asyncio.create_subprocess_exec(
        sys.executable,
        "-c",
        program,
        address,
        stdout=asyncio.subprocess.PIPE,
        stdin=asyncio.subprocess.PIPE,
    )
    assert poller.stdout is not None
    assert await poller.stdout.readline() == b"3\n"

    poller.kill()
    await poller.wait()

    batch = (await control.bot("getUpdates"))["result"]
    assert [update["message"]["text"] for update in batch] == ["guess 0", "guess 1", "guess 2"]


@pytest.mark.thorough
def test_main_reports_a_port_in_use_in_one_line(tmp_path: Path) -> None:
    process, announcement = _start_server(tmp_path / "state.json")
    port = announcement["url"].rpartition(":")[2]

    second = subprocess.run(
        [sys.executable, "-m", "codemojex.local.telegram", "--port", port],
        capture_output=True,
        text=True,
        timeout=100,
    )
    process.terminate()
    process.communicate(timeout=60)

    assert second.returncode == 1
    assert second.stderr.startswith(f"The local Telegram cannot listen on 127.0.0.1:{port}: ")
    assert second.stderr.count("\n") == 1
