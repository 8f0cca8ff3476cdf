"""The `webhook` commands."""

from __future__ import annotations

from typing import TYPE_CHECKING, Annotated

import typer

from codemojex.cli import echo
from codemojex.cli.bot_api import call_telegram
from codemojex.cli.common import Json
from codemojex.cli.output import show_json, show_result
from codemojex.cli.redaction import REDACTED_PLACEHOLDER
from codemojex.concurrency import runtime
from codemojex.config.advice import RESTART_ADVICE
from codemojex.config.settings import BadSettings, Settings, read_settings

if TYPE_CHECKING:
    from telegram import Bot

app = typer.Typer(help="Show, set or delete the Telegram webhook.", no_args_is_help=True)

DropWaiting = Annotated[
    bool, typer.Option("--drop-waiting", help="Also discard pending updates permanently.")
]


@app.command("info")
def webhook_info(as_json: Json = False) -> None:
    """Show the registered URL, pending updates, last delivery error and update types."""
    from codemojex.cli.doctor.checks import webhook_finding

    settings = read_settings()
    info = call_telegram(settings, lambda bot: bot.get_webhook_info())
    url, failed_at = _hide_token(info.url, settings), info.last_error_date
    if as_json:
        show_json(
            {
                "url": url or None,
                "waiting": info.pending_update_count,
                "last_error": info.last_error_message,
                "last_error_at": failed_at and failed_at.isoformat(),
                "allowed_updates": list(info.allowed_updates or ()),
            }
        )
        return
    last_failure = failed_at and f"{failed_at:%Y-%m-%d %H:%M:%S} UTC, {info.last_error_message}"
    for name, value in (
        ("address", url or "none (polling)"),
        ("waiting updates", info.pending_update_count),
        ("last error", last_failure or "none"),
        ("allowed updates", ", ".join(info.allowed_updates or ()) or "Telegram's default"),
    ):
        echo(f"{name:<16} {value}")
    finding = webhook_finding(settings, info)
    if finding.cure:
        echo(f"{finding.seen.removesuffix(f'; {info.pending_update_count} waiting')}: {finding.cure}")


@app.command("set")
def set_webhook(drop_waiting: DropWaiting = False, as_json: Json = False) -> None:
    """Register WEBHOOK_URL with Telegram, as the bot does at startup."""
    from codemojex.bot.webhook import WebhookAddress, register
    from codemojex.net.webhook_challenge import SECRET_FILE
    from codemojex.process.connections import with_own_folder

    settings = runtime.run(lambda: with_own_folder(read_settings(), webhook=True, create=False))
    if settings.webhook_url is None:
        raise BadSettings("WEBHOOK_URL is not set. Set it to the address where Telegram reaches this bot.")
    if settings.webhook_secret is None and not (settings.home / SECRET_FILE).exists():
        # With a new secret, bots on other machines would reject every update.
        raise BadSettings(
            "WEBHOOK_SECRET is not set or saved here. Set it to the secret that your bots use, "
            "or start a bot, which registers the webhook."
        )
    address = WebhookAddress.of(settings)
    call_telegram(settings, lambda bot: register(bot, address, drop_pending=drop_waiting))
    suffix = "\nPending updates were discarded." if drop_waiting else ""
    url = _hide_token(address.url, settings)
    show_result(as_json, f"Webhook set to {url}{suffix}", url=url)


@app.command("delete")
def delete_webhook(drop_waiting: DropWaiting = False, as_json: Json = False) -> None:
    """Delete the webhook. Telegram keeps pending updates for a day."""

    async def delete(bot: Bot) -> int:
        pending_count = (await bot.get_webhook_info()).pending_update_count
        await bot.delete_webhook(drop_pending_updates=drop_waiting)
        return pending_count

    settings = read_settings()
    pending_count = call_telegram(settings, delete)
    message = f"Webhook deleted. Pending updates {'discarded' if drop_waiting else 'kept'}: {pending_count}."
    if settings.webhook_url is not None:
        message += f"\nA running bot sets it again within 20 seconds. To poll, unset WEBHOOK_URL and {RESTART_ADVICE}."
    show_result(as_json, message, waiting=pending_count, dropped=drop_waiting)


def _hide_token(url: str, settings: Settings) -> str:
    """Return a webhook's URL without the bot token, which many tutorials use as the path."""
    return url.replace(settings.token(), REDACTED_PLACEHOLDER)
