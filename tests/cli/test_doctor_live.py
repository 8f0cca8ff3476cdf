"""`codemojex doctor --live` exercises the Bot API in the operator's chat, and reports each difference."""

import asyncio
import html
import json
import re
from pathlib import Path

import pytest

from codemojex import texts
from codemojex.cli.doctor.findings import Level
from codemojex.cli.doctor.live import command
from codemojex.cli.doctor.live.checks import formatting_samples
from codemojex.config.settings import read_settings
from codemojex.local.telegram import LocalTelegram
from codemojex.local.telegram.refusals import Refusal
from tests.support.commands import run_codemojex
from tests.support.waiting import until

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def no_pauses(monkeypatch):
    monkeypatch.setattr(command, "PRIVATE_CHAT_INTERVAL_S", 0)
    monkeypatch.setattr(command, "GROUP_INTERVAL_S", 0)


@pytest.fixture
async def telegram():
    async with LocalTelegram() as telegram:
        yield telegram


@pytest.fixture
def operator(telegram):
    return telegram.person("Ada", known=True)


async def check(telegram, chat_id, **given):
    settings = read_settings(
        _env_file=None, **{"telegram_token": telegram.token, "telegram_api_url": telegram.url, **given}
    )
    findings = []
    await command.check_live(settings, chat_id, findings.append)
    return findings


def problems(findings):
    return {finding.what: finding.level for finding in findings if finding.level is not Level.OK}


def bot_messages(telegram, chat):
    return [message for message in chat.messages if message.sender_id == telegram.world.bot_raw["id"]]


@pytest.mark.parametrize("in_group", [False, True])
async def test_every_check_passes_and_leaves_no_message(telegram, operator, in_group):
    chat = telegram.group("Operators", [operator], supergroup=True) if in_group else operator

    findings = await check(telegram, chat.id, miniapp_url="https://play.example.org/")

    assert problems(findings) == {}
    assert ("Mini App button" in [finding.what for finding in findings]) is not in_group
    assert telegram.responses["sendPhoto", 200] == 2
    assert bot_messages(telegram, chat) == []


async def test_only_the_operators_chat_is_touched_and_updates_stay_pending(telegram, operator):
    await telegram.person("Bo").send("🍎🍌🍇🍓")
    pending = telegram.pending()

    await check(telegram, operator.id)

    assert telegram.pending() == pending
    assert {request.chat_id for request in telegram.requests if request.method != "getMe"} == {operator.id}


@pytest.mark.parametrize(
    ("error", "failing_check"),
    [
        ("not modified", "unchanged edit"),
        ("can't parse entities", "invalid formatting"),
        ("message thread not found", "missing topic"),
        ("to delete not found", "deletion"),
        ("to edit not found", "edit after deletion"),
    ],
)
async def test_a_reworded_error_fails_the_check_that_relies_on_it(
    telegram, operator, monkeypatch, error, failing_check
):
    original_init = Refusal.__init__

    def reworded(self, status, description, parameters=None):
        original_init(self, status, description.replace(error, "new wording"), parameters)

    monkeypatch.setattr(Refusal, "__init__", reworded)

    findings = await check(telegram, operator.id)

    assert problems(findings) == {failing_check: Level.NOTE if "thread" in error else Level.FAILED}
    assert "new wording" in next(finding.seen for finding in findings if finding.what == failing_check)
    assert bot_messages(telegram, operator) == []


@pytest.mark.parametrize(
    ("method", "failing_check", "level"),
    [
        ("sendPhoto", "picture", Level.FAILED),
        ("sendDocument", "file", Level.FAILED),
        ("deleteMessages", "clean-up", Level.FAILED),
        ("setMessageReaction", "reactions", Level.NOTE),
        ("savePreparedInlineMessage", "Mini App sharing", Level.NOTE),
    ],
)
async def test_a_rejected_method_is_reported_without_secrets(
    telegram, operator, method, failing_check, level
):
    telegram.fail_next(method, status=400, description=f"Bad Request: {telegram.token} {operator.id}")

    findings = await check(telegram, operator.id, miniapp_url="https://play.example.org/")

    assert problems(findings) == {failing_check: level}
    assert not any(secret in repr(findings) for secret in (telegram.token, str(operator.id), "Ada"))


async def test_a_name_that_becomes_a_link_fails(telegram, operator, monkeypatch):
    monkeypatch.setattr("codemojex.cli.doctor.live.checks.sanitize", html.escape)

    assert problems(await check(telegram, operator.id)) == {"players' names": Level.FAILED}


async def test_a_short_flood_wait_is_waited_out(telegram, operator):
    telegram.fail_next("editMessageText", status=429, retry_after=0)

    assert problems(await check(telegram, operator.id)) == {}


@pytest.mark.parametrize("failure", ["long flood wait", "lost connection", "blocked"])
async def test_a_failure_midway_is_reported_once_and_the_messages_are_deleted(telegram, operator, failure):
    if failure == "lost connection":
        telegram.drop_next("editMessageText")
    else:
        telegram.fail_next("editMessageText", status=403 if failure == "blocked" else 429, retry_after=600)

    findings = await check(telegram, operator.id)

    assert problems(findings) == {"telegram": Level.FAILED}
    assert bot_messages(telegram, operator) == []


@pytest.mark.parametrize("chat_id", [123, -100123])
async def test_an_unknown_chat_is_one_failure_that_names_the_setting(telegram, chat_id):
    *_, failure = findings = await check(telegram, chat_id)

    assert problems(findings) == {"telegram": Level.FAILED}
    assert "OPERATOR_CHAT_ID" in failure.cure


async def test_an_interrupted_run_deletes_its_messages(telegram, operator):
    hanging = telegram.hang("editMessageText")
    run = asyncio.create_task(check(telegram, operator.id))
    await until(lambda: hanging.hits > 0)
    assert bot_messages(telegram, operator)

    run.cancel()

    with pytest.raises(asyncio.CancelledError):
        await run
    assert bot_messages(telegram, operator) == []


def test_the_samples_cover_every_tag_in_the_games_messages():
    files = [path for path in Path(texts.__file__).parent.rglob("*") if path.suffix in (".py", ".ftl")]
    used_tags = {tag for path in files for tag in re.findall(r"</([a-z-]+)>", path.read_text())}

    assert used_tags - {"a"} == set(re.findall(r"</([a-z-]+)>", "".join(formatting_samples().values())))


async def test_the_command_needs_a_chat_and_no_database(telegram, operator, short_folder):
    async def doctor(*words, **given):
        given |= {"TELEGRAM_TOKEN": telegram.token, "TELEGRAM_API_URL": telegram.url}
        return await asyncio.to_thread(run_codemojex, "doctor", "--live", *words, home=short_folder, **given)

    refused = await doctor()
    assert refused.returncode == 1
    assert "OPERATOR_CHAT_ID" in refused.stderr
    assert "codemojex alerts" in refused.stderr

    passed = await doctor("--json", OPERATOR_CHAT_ID=str(operator.id))
    assert (passed.returncode, json.loads(passed.stdout)["ok"]) == (0, True)

    telegram.fail_next("sendDocument", status=400, description="Bad Request: file is empty")
    failed = await doctor(OPERATOR_CHAT_ID=str(operator.id))
    assert failed.returncode == 1
    assert "FAILED file" in failed.stdout
    assert list(short_folder.iterdir()) == []
