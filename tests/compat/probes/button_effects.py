"""What each button does, as lines like ``private | a new game | g:{game}:0:0 | draft = 🍎``.

`discover` finds the buttons of the installed version. `describe` presses given buttons, so the tests can press a
release's callback data even if today's keyboards carry other data.
"""

import itertools
import re

from codemojex.local.telegram import Message

from . import internals
from .buttons import MENUS, NEAR_MISS, SECRET

# The messages that lead to each scene. A button belongs to the first scene that shows it.
SCENES = {
    "a full draft": ("/new", *NEAR_MISS),  # a single emoji stands for a press of its key
    "a new game": ("/new",),
    "a hard game": ("/new hard",),
    "after a guess": ("/new", NEAR_MISS),
    "asked to confirm": ("/new", NEAR_MISS, "/new hard", "/coach", "/giveup", "/privacy forget"),
    "after a win": ("/new", NEAR_MISS, SECRET, "/share", "/stats"),
    "a room": ("/invite",),
    "the menus": ("/start",),
}
KINDS = ("private", "group")
_names = (f"Player{number}" for number in itertools.count())


async def discover(game):
    """Return the kind of chat, the scene and the callback data of every button."""
    found = {}
    for kind, name in itertools.product(KINDS, SCENES):
        scene = await Scene.play(game, kind, name)
        if name == "the menus":
            await scene.open_menus()
        for data in scene.buttons():
            # A key has nothing to add to a full draft.
            if not (name == "a full draft" and re.fullmatch(r"g:.*:\d+:[\d-]+", data)):
                found.setdefault((kind, data), name)
    return sorted((kind, name, data) for (kind, data), name in found.items())


async def describe(game, buttons):
    """Press each button in its scene. A scene is played again once a button has changed it."""
    lines = []
    for (kind, name), group in itertools.groupby(sorted(buttons), key=lambda button: button[:2]):
        scene = None
        for *_, data in group:
            scene = scene or await Scene.play(game, kind, name)
            effects, has_changed = await scene.press(data)
            lines += [f"{kind} | {name} | {data} | {effect}" for effect in effects]
            if has_changed:
                scene = None
    return lines


class Scene:
    """A new player in a new chat. In a group, the player is an admin."""

    def __init__(self, game, player):
        self.game, self.player = game, player

    @classmethod
    async def play(cls, game, kind, scene):
        name = next(_names)
        player = (await game.group(name, admins=[name]))[name] if kind == "group" else await game.person(name)
        for step in SCENES[scene]:
            await (player.presses(step) if len(step) == 1 else player.says(step))
        return cls(game, player)

    async def open_menus(self):
        opened, menus = set(), MENUS
        while menus:
            await self.player.says(*menus)
            opened.update(menus)
            submenus = [data for data in self.buttons() if re.fullmatch(r"/(settings|top|help) \w+", data)]
            menus = sorted(set(submenus) - opened)

    def buttons(self):
        """Return the callback data in the chat, with ``{game}`` for the game's id."""
        rows = [row for message in self.player.chat.messages for row in message.keyboard]
        found = {button["callback_data"] for row in rows for button in row if "callback_data" in button}
        return sorted(re.sub(r"^(g:|/(?:coach|share)[a-z ]* )\d+", r"\1{game}", data) for data in found)

    async def press(self, data):
        """Return the effects of a button, and whether the scene has changed."""
        chat, before = self.player.chat, await self._state()
        events = len(chat.events)
        own = [each for each in self.game.games if each.opened_by == self.player.id or each.day]
        played = chat.games[-1:] or own[-1:]
        button = {"text": "old", "callback_data": data.format(game=played[0].id if played else None)}
        keyboard = {"reply_markup": {"inline_keyboard": [[button]]}}
        await self.player.presses("old", on=Message(self._message_with(button).raw | keyboard))

        refusal, after = await internals.last_refusal(self.game), await self._state()
        changes = [f"{name} = {value!r}" for name, value in after.items() if value != before.get(name)]
        effects = [f"is refused: {refusal}" if refusal else "is accepted", *changes]
        if option := re.fullmatch(r"/settings (\w+) .+", data):
            value = (await internals.chat_settings(self.game, chat.id)).get(option[1])
            effects.append(f"setting {option[1]} = {value}")
        if any(event.message and "photo" in event.message.raw for event in chat.events[events:]):
            effects.append("sends a picture")
        if effects == ["is accepted"]:
            effects.append("changes nothing")
        return effects, bool(changes)

    def _message_with(self, button):
        """Return the message that has this button, or else the latest one."""
        messages = self.player.chat.messages
        return next((each for each in messages if each.callback_data(button["callback_data"])), messages[-1])

    async def _state(self):
        state = await internals.player_state(self.game, self.player.id)
        state = {name: value or None for name, value in state.items()}
        own = [each for each in self.game.games if each.opened_by == self.player.id and not each.day]
        for number, each in enumerate(own, 1):
            state[f"game {number}"] = f"{each.level} {each.mode} {each.theme} {each.closed_reason or 'open'}"
        return state
