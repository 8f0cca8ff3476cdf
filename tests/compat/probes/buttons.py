"""The callback data of the buttons that a release leaves in chats, as lines like ``private s:language:en``."""

SECRET = "🍎🍌🍇🍓🍒🍍"
NEAR_MISS = "🍌🍎🍇🍓🍒🍍"
MENUS = ("/start", "/help", "/rules", "/settings", "/new ?", "/top", "/stats")
DURING_A_GAME = ("/new", NEAR_MISS, "/board", "/new hard", "/hint", "/coach", SECRET)
AFTERWARDS = (
    "/stats",
    "/share",
    "/coach",
    "/new",
    NEAR_MISS,
    "/giveup",
    "/daily",
    "/invite",
    "/privacy forget",
)


async def players(game):
    """Return an admin in a group and a player in a private chat, by the kind of chat."""
    group = await game.group("Fruit", "Cy", admins=["Bo"])
    return {"group": group.bo, "private": await game.person("Ada")}


async def describe(game):
    """Open every menu and play a game in each kind of chat, and return all buttons that appeared."""
    lines = []
    for kind, player in (await players(game)).items():
        await player.says(*MENUS)
        submenus = [
            data for data in _sent(game, player) if data.startswith(("/settings ", "/help ", "/top "))
        ]
        await player.says(*submenus, *DURING_A_GAME, *AFTERWARDS)
        lines += [f"{kind} {data}" for data in _sent(game, player)]
    return lines


def _sent(game, player):
    versions = game.telegram.world.chats[player.chat.id].versions.values()
    keyboards = [message.raw.get("reply_markup", {}) for history in versions for message in history]
    buttons = [button for each in keyboards for row in each.get("inline_keyboard", ()) for button in row]
    return sorted({button["callback_data"] for button in buttons if "callback_data" in button})
