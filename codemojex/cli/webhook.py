"""The `webhook` commands."""

from __future__ import annotations

from typing import TYPE_CHECKING, Annotated

import typer

from codemojex.cli import echo
from codemojex.cli.bot_api import ask_telegram
from codemojex.settings import BadSettings, read_settings

if TYPE_CHECKING:
    from telegram import Bot

webhook = typer.Typer(help="Where Telegram posts updates.", no_args_is_help=True)


@webhook.command("info")
def webhook_info(
    as_json: Annotated[bool, typer.Option("--json", help="One JSON object instead of lines.")] = False,
) -> None:
    """Say what Telegram has on record: the address, how many updates wait, what went wrong last, what is posted."""
    from codemojex.cli.doctor import webhook_finding
    from emq.cli.shell import say_json

    settings = read_settings()
    told = ask_telegram(settings, lambda bot: bot.get_webhook_info())
    failed_at = told.last_error_date
    if as_json:
        say_json(
            {
                "url": told.url or None,
                "waiting": told.pending_update_count,
                "last_error": told.last_error_message,
                "last_error_at": failed_at and failed_at.isoformat(),
                "allowed_updates": list(told.allowed_updates or ()),
            }
        )
        return
    failed = failed_at and f"{failed_at:%Y-%m-%d %H:%M:%S} UTC, {told.last_error_message}"
    for name, value in (
        ("address", told.url or "none: whoever polls gets the updates"),
        ("waiting updates", told.pending_update_count),
        ("last error", failed or "none"),
        ("allowed updates", ", ".join(told.allowed_updates or ()) or "what Telegram sends to every bot"),
    ):
        echo(f"{name:<16} {value}")
    finding = webhook_finding(settings, told)
    if finding.cure:
        echo(f"{finding.seen.removesuffix(f'; {told.pending_update_count} waiting')}: {finding.cure}")


@webhook.command("set")
def set_webhook() -> None:
    """Have Telegram post to WEBHOOK_URL from now on, as a bot does at its start. What waits is kept."""
    from codemojex.bot.webhook import KEPT_IN, WebhookAddress, register

    settings = read_settings()
    if settings.webhook_url is None:
        raise BadSettings("WEBHOOK_URL is not set. Set it to the address where Telegram reaches this bot.")
    if settings.webhook_secret is None and not (settings.home / KEPT_IN).exists():
        # A new one would have every post refused by the bots that run elsewhere.
        raise BadSettings(
            "WEBHOOK_SECRET: no bot has kept one here. Set the one that your bots have, "
            "or start a bot: it sets the webhook."
        )
    door = WebhookAddress.of(settings)
    ask_telegram(settings, lambda bot: register(bot, door))
    echo(f"Telegram posts to {door.url}")


@webhook.command("delete")
def delete_webhook(
    drop_waiting: Annotated[
        bool,
        typer.Option("--drop-waiting", help="Delete the updates that wait, too: nobody ever handles them."),
    ] = False,
) -> None:
    """Have Telegram post nowhere. Updates wait there for a day, until a bot polls or the webhook is set again."""

    async def delete(bot: Bot) -> int:
        waiting = (await bot.get_webhook_info()).pending_update_count
        await bot.delete_webhook(drop_pending_updates=drop_waiting)
        return waiting

    settings = read_settings()
    waiting = ask_telegram(settings, delete)
    echo(
        f"Telegram posts nowhere now; updates that waited and are {'lost' if drop_waiting else 'kept'}: {waiting}"
    )
    if settings.webhook_url is not None:
        echo(
            "a bot that runs sets it again within 20 seconds; to poll instead, empty WEBHOOK_URL and restart"
        )
