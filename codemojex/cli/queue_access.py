"""Prevent commands from modifying jobs in the queues of other deployments."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from codemojex.config.settings import Settings, is_queue_name
from codemojex.monitoring.queues import work_by_queue
from codemojex.process.connections import check_queues, load_claimant

# Any other subcommand of `emq`, including a future one, is assumed to modify the queues in its arguments.
_READ_ONLY_COMMANDS = {
    "queues", "stats", "watch", "peek", "browse", "job", "dead", "lanes", "repeats", "workers", "tasks",
    "server", "native",
}  # fmt: skip
# These options turn `repeats` into a command that modifies its queue.
_MODIFYING_OPTIONS = {"--run", "--cancel"}


async def require_own_queues(settings: Settings, names: Collection[str] | None = None) -> None:
    """Check that ``names``, by default the configured queues, belong to no other deployment.

    Without a token or a database there is no deployment to compare with, and every queue is allowed, as with `emq`.
    If the server is unavailable, this check passes and the command reports the error.

    Raises:
        ForeignQueue: a queue belongs to another deployment.
    """
    claimant = await load_claimant(settings)
    if claimant.bot_id is not None or claimant.has_database:
        await check_queues(settings, claimant, names)


def default_console_queues(words: Sequence[str], settings: Settings) -> list[str]:
    """Return the queues that an `emq console` command line manages if it names none.

    On the configured server these are the bot's own, because a console of all queues could modify another bot's.
    The list is empty for any other command or server.
    """
    subcommand, *arguments = words
    if subcommand != "console" or "--url" in _option_names(arguments):
        return []
    return [*work_by_queue(settings)]


def queues_modified_by_command(words: Sequence[str]) -> list[str]:
    """Return the names of the queues that an `emq` command line might modify on the configured server."""
    subcommand, *arguments = words
    options = _option_names(arguments)
    if (subcommand in _READ_ONLY_COMMANDS and options.isdisjoint(_MODIFYING_OPTIONS)) or "--url" in options:
        return []
    return [word for word in arguments if is_queue_name(word) and not word.startswith("--")]


def _option_names(arguments: Sequence[str]) -> set[str]:
    return {word.partition("=")[0] for word in arguments}
