"""The control API: group actions, inspection, error messages and access control."""

from __future__ import annotations

import base64
import re
from collections.abc import AsyncIterator
from typing import Any

import httpx
import pytest
import telegram

from codemojex.local.telegram import LocalTelegram, control_api
from codemojex.local.telegram.__main__ import main
from codemojex.local.telegram.control_api import GROUP_ACTIONS, PERSON_ACTIONS

pytestmark = pytest.mark.slow


class Remote:
    """The control API as another process sees it."""

    def __init__(self, client: httpx.AsyncClient, tg: LocalTelegram) -> None:
        self._client, self._tg = client, tg

    async def get(self, path: str) -> Any:
        return (await self._client.get(f"{self._tg.control_url}/{path}")).json()

    async def post(self, path: str, **body: Any) -> Any:
        return (await self._client.post(f"{self._tg.control_url}/{path}", json=body)).json()

    async def person(self, name: str) -> int:
        return int((await self.post("people", name=name))["id"])


@pytest.fixture
async def remote(tg: LocalTelegram) -> AsyncIterator[Remote]:
    async with httpx.AsyncClient(verify=False) as client:
        yield Remote(client, tg)


def delivered_texts(tg: LocalTelegram) -> list[str]:
    return [update["message"].get("text", "") for update in tg.pending() if "message" in update]


async def test_the_control_api_creates_changes_and_upgrades_a_group(
    tg: LocalTelegram, remote: Remote, bot: telegram.Bot
) -> None:
    ada, bo = await remote.person("Ada"), await remote.person("Bo")
    fruit = (await remote.post("groups", title="Fruit", members=[bo], admins=[ada], known=True))["id"]
    posted = await remote.post(f"people/{bo}/send", chat=fruit, text="/new")
    sent = await bot.send_message(fruit, "board")

    await remote.post(f"people/{bo}/send", chat=fruit, text="re", reply_to=sent.message_id)
    await remote.post(f"people/{bo}/edit", chat=fruit, message_id=posted["message_id"], text="/board")
    await remote.post(f"people/{ada}/react", chat=fruit, message_id=sent.message_id, emojis=["👍"])
    for change in ("promote", "demote", "leave", "join"):
        assert await remote.post(f"groups/{fruit}/{change}", person=bo, by=ada) == {"ok": True}
    for action in ("promote_bot", "demote_bot", "remove_bot", "add_bot"):
        assert await remote.post(f"groups/{fruit}/{action}", by=ada) == {"ok": True}
    supergroup = (await remote.post(f"groups/{fruit}/upgrade", new_first=True))["id"]
    await remote.post(f"people/{ada}/send", chat=supergroup, text="/top", send_as=supergroup)

    assert [text for text in delivered_texts(tg) if text] == ["/new", "re", "/top"]
    shown = {group["id"]: group for group in await remote.get("groups")}
    assert (shown[fruit]["migrated_to"], shown[supergroup]["bot"]) == (supergroup, "member")
    assert shown[supergroup]["members"] == {str(bo): "member", str(ada): "creator"}
    history = await remote.get(f"chats/{fruit}/history/{posted['message_id']}")
    assert [version["text"] for version in history] == ["/new", "/board"]
    assert await remote.get(f"chats/{fruit}/reactions/{sent.message_id}") == {str(ada): ["👍"]}
    assert [event["text"] for event in await remote.get(f"groups/{fruit}/inbox?since=0")] == ["board"]


async def test_the_control_api_supports_topics_channels_and_forwards(
    tg: LocalTelegram, remote: Remote
) -> None:
    ada = await remote.person("Ada")
    forum = (await remote.post("groups", title="F", admins=[ada], forum=True, privacy=False))["id"]
    topic = (await remote.post(f"groups/{forum}/topics", name="Games"))["id"]
    news = (await remote.post("channels", title="News", admins=[ada], group=forum))["id"]

    posted = await remote.post(f"people/{ada}/send", chat=forum, topic=topic, text="/new")
    await remote.post(f"people/{ada}/send", chat=news, text="a post")
    await remote.post(f"people/{ada}/dice", chat=forum)
    number = posted["message_id"]
    copy = await remote.post(f"people/{ada}/forward", **{"from": forum}, message_id=number, hidden=True)
    await remote.post(f"people/{ada}/delete", chat=forum, message_id=number)
    await remote.post("privacy", on=False)

    assert posted["is_topic_message"]
    assert copy["forward_origin"]["type"] == "hidden_user"
    messages = await remote.get(f"chats/{forum}")
    assert [bool(message.get("is_automatic_forward")) for message in messages] == [False, False, True, False]
    assert tg.world.options.privacy is False


async def test_the_control_api_returns_files_and_deliveries(
    tg: LocalTelegram, remote: Remote, bot: telegram.Bot
) -> None:
    ada = await remote.person("Ada")
    await remote.post(f"people/{ada}/start")

    sent = await bot.send_document(ada, b"hello", filename="a.txt")

    assert sent.document is not None
    file = await remote.get(f"files/{sent.document.file_id}")
    assert (file["name"], base64.b64decode(file["base64"])) == ("a.txt", b"hello")
    assert await remote.get("deliveries") == []
    assert "<file 'a.txt'" in (await remote.get("requests?method=sendDocument"))[0]["params"]["document"]


@pytest.mark.parametrize(
    ("path", "body", "expected_error"),
    [
        ("groups/1/upgrade", {}, "there is no group 1"),
        ("groups", {"title": "x", "members": [1]}, "there is no person 1"),
        ("people/{ada}/send", {"chat": 1, "text": "x"}, "KeyError"),
        ("people/{ada}/fly", {}, "no POST people/"),
    ],
)
async def test_an_invalid_control_request_returns_an_error_message(
    remote: Remote, path: str, body: dict[str, Any], expected_error: str
) -> None:
    ada = await remote.person("Ada")
    assert expected_error in (await remote.post(path.format(ada=ada), **body))["error"]


@pytest.mark.parametrize(
    ("headers", "token", "status"),
    [
        ({}, "", 200),
        ({}, "x", 404),
        ({"Host": "evil.example"}, "", 403),
        ({"Origin": "http://evil.example"}, "", 403),
        ({"Sec-Fetch-Site": "cross-site"}, "", 403),
        ({"Content-Type": "text/plain"}, "", 415),
    ],
)
async def test_the_control_api_requires_its_token_a_local_origin_and_json(
    tg: LocalTelegram, headers: dict[str, str], token: str, status: int
) -> None:
    async with httpx.AsyncClient(verify=False) as client:
        sent = {"Content-Type": "application/json"} | headers
        answer = await client.post(f"{tg.control_url}{token}/people", content='{"name": "Eve"}', headers=sent)
    assert answer.status_code == status
    assert len(tg.people) == (status == 200)


async def test_control_url_raises_unless_the_control_api_is_enabled() -> None:
    async with LocalTelegram() as tg:
        with pytest.raises(RuntimeError, match="control=True"):
            assert tg.control_url


def test_main_refuses_a_non_loopback_host_without_the_public_flag(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr("sys.argv", ["telegram", "--host", "192.0.2.1"])
    with pytest.raises(SystemExit):
        main()
    assert "--public" in capsys.readouterr().err


def test_the_control_api_docstring_lists_every_action() -> None:
    listed = set(re.findall(r"people/<id>/(\w+)", control_api.__doc__ or ""))
    assert set(PERSON_ACTIONS) | {"inbox"} == listed
    for act in GROUP_ACTIONS:
        assert re.search(rf"\b{act}\b", control_api.__doc__ or ""), act
