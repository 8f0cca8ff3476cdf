"""The command table. Each command is declared once, beside its handler, with `command`.

The handler list, Telegram's menus, ``/help``, the admin lookups, the rate limit costs and the terminal's
completion are all derived from these declarations.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from functools import partial
from typing import Any

from telegram.ext import CommandHandler
from telegram.ext.filters import BaseFilter

from codemojex.bot.filters import GROUP, PERSON, PRIVATE, SENT_AS_CHAT, Handler
from codemojex.bot.turn import Turn
from codemojex.game.refusals import UnknownArgument
from codemojex.play.actions.touches import Touches
from codemojex.play.context.rate_limits import RateLimitKind

Callback = Callable[[Turn], None]
Cost = Sequence[RateLimitKind] | Callable[[str], Sequence[RateLimitKind]]
Reach = Touches | Callable[[Sequence[str]], Touches]
Completions = Mapping[str, Sequence[Sequence[str]]]


class Menu(Enum):
    """Where a command is listed.

    ``/help commands`` lists every command that is not hidden. Telegram's menus list only a few, to stay short.
    """

    HIDDEN = auto()
    ADVANCED = auto()
    """Listed only in the last section of the help."""
    HELP = auto()
    PRIVATE = auto()
    """Listed in the help and in Telegram's menu for private chats."""
    GROUPS = auto()
    """Listed in the help and in Telegram's menu for groups."""
    EVERYWHERE = auto()


class AdminLookup(Enum):
    """When to fetch a group's admins before handling a command. Each lookup is a call to Telegram."""

    NEVER = auto()
    IF_RESTRICTED = auto()
    """Fetch the admins only if the group allows only admins to start games."""
    ALWAYS = auto()


@dataclass(frozen=True, slots=True, eq=False)
class Command:
    """A declared bot command; see `command` for the attributes."""

    name: str
    callback: Callback
    aliases: Sequence[str]
    menu: Menu
    order: int
    senders: BaseFilter
    in_groups: Callback | None
    admins: AdminLookup
    cost: Cost
    open_to_banned: bool
    takes_arguments: bool
    completions: Completions
    touches: Reach
    after_guesses: bool

    @property
    def names(self) -> tuple[str, ...]:
        """The name and the aliases."""
        return (self.name, *self.aliases)

    def cost_of(self, argument: str) -> Sequence[RateLimitKind]:
        """Return the rate limits that the command counts against, given its first argument in lower case."""
        return self.cost(argument) if callable(self.cost) else self.cost

    def touches_with(self, arguments: Sequence[str]) -> Touches:
        """Return whose rows the handler writes, given the command's arguments."""
        return self.touches(arguments) if callable(self.touches) else self.touches

    def handlers(self) -> Iterator[Handler]:
        """Yield the handlers of the command, in the order in which they are tried."""
        variants: list[tuple[BaseFilter, Any]] = [(self.senders, self._handle)]
        if self.in_groups is not None:
            variants.append((GROUP, self.in_groups))
        for senders, callback in variants:
            yield CommandHandler(self.names, callback, filters=senders)

    def _handle(self, turn: Turn) -> None:
        if turn.args and not self.takes_arguments:
            raise UnknownArgument(turn.command, turn.args[0])
        self.callback(turn)


def command(
    name: str,
    *,
    touches: Reach,
    aliases: Sequence[str] = (),
    menu: Menu = Menu.HELP,
    order: int = 1_000,
    senders: BaseFilter | None = None,
    in_groups: Callback | None = None,
    admins: AdminLookup = AdminLookup.NEVER,
    cost: Cost = (RateLimitKind.COMMAND,),
    open_to_banned: bool = False,
    takes_arguments: bool = True,
    completions: Completions | None = None,
    after_guesses: bool = False,
) -> Callable[[Callback], Command]:
    """Declare the decorated function, in any module of `bot.handlers`, as the handler of ``/name``.

    Args:
        touches: whose rows the handler writes, or a function of the arguments that returns it. A crowd's uses of the
            command share their round trips unless this is `Touches.OTHERS`.
        menu: where the command is listed. Unless it is hidden, each catalog needs a ``command-NAME`` entry.
        order: the position in the menus, lowest first.
        senders: a filter for the messages that the function handles. The default accepts messages from a person.
            An anonymous sender whom the filter rejects is told to use their own account.
        in_groups: a separate handler for groups. If given, the decorated function handles only private chats.
        cost: the rate limits it counts against, or a function of the first argument that returns them.
        open_to_banned: banned players may use the command in their private chat.
        takes_arguments: if False, any argument is refused.
        completions: groups of words for the terminal's tab completion, keyed by the arguments typed so far.
        after_guesses: the function needs the outcome of the guesses that came before it, because it asks whether a game
            is over or switches to another one. They are then scored first; see `lifecycle.outstanding`.
    """
    return partial(
        Command,
        name,
        aliases=aliases,
        menu=menu,
        order=order,
        senders=senders or (PERSON if in_groups is None else PRIVATE),
        in_groups=in_groups,
        admins=admins,
        cost=cost,
        open_to_banned=open_to_banned,
        takes_arguments=takes_arguments,
        completions=completions or {},
        touches=touches,
        after_guesses=after_guesses,
    )


def only_in_private(turn: Turn) -> None:
    """Reply that the command works only in the private chat; for use as ``in_groups``."""
    turn.reply(turn.texts.only_in_private(turn.bot.username))


class CommandTable:
    """The bot's commands, indexed by name. Provides their handlers, menus and tab completions.

    Raises:
        ValueError: two commands have the same name or alias.
    """

    def __init__(self, commands: Iterable[Command]) -> None:
        self._commands = sorted(set(commands), key=lambda command: (command.order, command.name))
        self._commands_by_name: dict[str, Command] = {}
        for command in self._commands:
            for name in command.names:
                if self._commands_by_name.setdefault(name, command) is not command:
                    raise ValueError(f"command names must be unique, but /{name} is declared twice")

    def __iter__(self) -> Iterator[Command]:
        return iter(self._commands)

    def find(self, name: str) -> Command | None:
        """Return the command with this name or alias, given without the slash."""
        return self._commands_by_name.get(name)

    def handlers(self) -> list[Handler]:
        """Return the handlers of all commands, and then one for the anonymous senders whom they do not accept."""
        handlers = [handler for command in self._commands for handler in command.handlers()]
        refuse: Any = Turn.warn_anonymous
        return [*handlers, CommandHandler(list(self._commands_by_name), refuse, filters=SENT_AS_CHAT)]

    def menu(self, *, group: bool = False) -> list[str]:
        """Return the names in the menu of private chats, or of groups."""
        visible_menus = (Menu.EVERYWHERE, Menu.GROUPS if group else Menu.PRIVATE)
        return [command.name for command in self._commands if command.menu in visible_menus]

    def listed(self) -> list[str]:
        """Return the names that ``/help commands`` lists."""
        return [command.name for command in self._commands if command.menu is not Menu.HIDDEN]

    def advanced(self) -> list[str]:
        """Return the listed names that belong in the last section."""
        return [command.name for command in self._commands if command.menu is Menu.ADVANCED]

    def completions(self) -> Completions:
        """Return the terminal's tab completions, keyed by the command and the arguments typed so far."""
        return {
            f"{name} {typed_prefix}".rstrip(): words
            for name, command in self._commands_by_name.items()
            for typed_prefix, words in command.completions.items()
        }
