"""Steps and facts that flows of several features share."""

from __future__ import annotations

import re

from tests.support.wording import message_text

# What remains after a deletion: the confirmation notice, and the record that deduplicates the update.
KEPT_AFTER_FORGET = {"told_once.chat_id", "notices.chat_id", "updates.chat_id"}


async def create_room(game, *names):
    """Create Ada's room, add the named players, and return its join code."""
    ada = await game.person("Ada")
    await ada.says("/invite")
    code = re.search(r"start=r_([2-9A-HJ-NP-Z]{6})", ada.last)[1]
    for name in names:
        await (await game.person(name)).starts(f"r_{code}")
    return code


async def confirm_leaving(player):
    """Answer yes to the question whether to leave a race."""
    await player.presses(message_text("room-leave"), on=player.chat.messages[-1])


async def leave_race(player):
    await player.says("/leave")
    await confirm_leaving(player)


async def change_gate(game, change):
    """Apply an operator's change, and make the bot read it now instead of at its next poll."""
    await game.app.store.transact(lambda tx: change(tx, game.clock()))
    intake = game.app.watched.bot.intake
    async with intake._lock:
        await intake._refresh_gate()
    await game.rest()


def buttons(player):
    """Return the commands and links below the last message."""
    rows = player.chat.messages[-1].keyboard
    return [button.get("callback_data") or button["url"] for row in rows for button in row]


async def crack(player, guesses=1, *, by_buttons=False):
    code = player.chat.secret
    for guess in [*(code[n:] + code[:n] for n in range(1, guesses)), code]:
        await (player.composes(guess) if by_buttons else player.guesses(guess))
