"""Run `codemojex doctor --live`: compare Telegram's real responses with what the game assumes.

The checks write only to the operator's chat. They never fetch updates, change the bot's settings or open the database,
so a running bot is not affected.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import asdict

from telegram.error import InvalidToken, TelegramError

from codemojex.cli.doctor.findings import Finding, Level, print_findings
from codemojex.cli.doctor.live.chat import CannotContinue, TrialChat
from codemojex.cli.doctor.live.checks import Check, checks_for
from codemojex.cli.doctor.live.transport import RecordingRequest
from codemojex.concurrency import runtime
from codemojex.config.advice import api_url_mistake
from codemojex.config.settings import BadSettings, Settings
from codemojex.net.bot_api import describe_error
from codemojex.process.connections import make_bot
from codemojex.telemetry.redaction import collect_secrets, redact_secrets
from emq import __version__
from emq.cli.shell import print_json

# Telegram allows about one message a second in a private chat and 20 a minute in a group. Part of that is left for the
# running bot, which may be writing to the same chat.
PRIVATE_CHAT_INTERVAL_S = 1.5
GROUP_INTERVAL_S = 4.0

_NETWORK_ADVICE = "check the network, TELEGRAM_PROXY and TELEGRAM_API_URL, then try again"
_REPORT_ADVICE = "send this report to the game's maintainers; it contains no secrets"


def run_live(settings: Settings, *, as_json: bool) -> None:
    """Run the checks and print each finding as it is made. Exit with 1 if a check fails."""
    chat_id = settings.operator_chat_id
    if chat_id is None:
        raise BadSettings(
            "OPERATOR_CHAT_ID: must be set, because --live sends its test messages to that chat. "
            "Choose the chat with `codemojex alerts`."
        )
    findings: list[Finding] = []

    def report(finding: Finding) -> None:
        findings.append(finding)
        if not as_json:
            print_findings([finding])

    runtime.run(lambda: check_live(settings, chat_id, report))
    ok = all(finding.level is not Level.FAILED for finding in findings)
    if as_json:
        print_json({"ok": ok, "findings": [asdict(finding) for finding in findings], "roles": {}})
    if not ok:
        raise SystemExit(1)


async def check_live(settings: Settings, chat_id: int, report: Callable[[Finding], None]) -> None:
    """Run the checks in a chat, pass each finding to ``report``, and delete the messages that were sent."""
    secrets = [*collect_secrets(settings), str(chat_id)]

    def report_redacted(finding: Finding) -> None:
        report(Finding(finding.what, finding.level, redact_secrets(finding.seen, secrets), finding.cure))

    transport = RecordingRequest(
        settings.proxy(), PRIVATE_CHAT_INTERVAL_S if chat_id > 0 else GROUP_INTERVAL_S
    )
    bot = make_bot(settings, transport)
    chat = TrialChat(bot, transport, chat_id, settings.miniapp_url or "")
    try:
        await bot.initialize()
        kind = "a private chat" if chat.is_private else "a group"
        report(Finding("live test", Level.OK, f"codemojex {__version__}, in {kind}"))
        for check in checks_for(chat):
            report_redacted(await _run(check, chat))
    except CannotContinue as error:
        report_redacted(Finding("telegram", Level.FAILED, error.reason, error.advice or _NETWORK_ADVICE))
    except InvalidToken:
        url_advice = api_url_mistake(settings.telegram_api_url)
        advice = url_advice or "ask @BotFather for the current token, and set TELEGRAM_TOKEN"
        report(Finding("telegram", Level.FAILED, "the token was rejected", advice))
    except TelegramError as error:
        report_redacted(Finding("telegram", Level.FAILED, describe_error(error), _NETWORK_ADVICE))
    finally:
        try:
            if transport.sent_ids:
                report_redacted(await _clean_up(chat))
        finally:
            await bot.shutdown()


async def _run(check: Check, chat: TrialChat) -> Finding:
    chat.transport.exchanges.clear()
    difference = await check.run(chat)
    responses = "; ".join(dict.fromkeys(map(str, chat.transport.exchanges)))
    if difference is None:
        has_error = not all(exchange.succeeded for exchange in chat.transport.exchanges)
        return Finding(check.name, Level.OK, f"as expected, {responses}" if has_error else responses)
    level = Level.FAILED if check.is_essential else Level.NOTE
    return Finding(check.name, level, f"{difference}; {responses}", _REPORT_ADVICE)


async def _clean_up(chat: TrialChat) -> Finding:
    """Delete every message in one call. As in a group's game, some of them have already been deleted."""
    try:
        await chat.bot.delete_messages(chat.id, chat.transport.sent_ids)
    except TelegramError as error:
        return Finding("clean-up", Level.FAILED, describe_error(error), "delete the test messages yourself")
    return Finding("clean-up", Level.OK, str(chat.transport.exchanges[-1]))
