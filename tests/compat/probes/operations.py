"""Everything that an operator sees of one running system."""

from . import codemojex_commands, emq_commands, environment, running, service
from .terminal import open_terminal


async def describe(game):
    """Return the lines of three probes, by name. They share a game and a terminal, which are slow to start."""
    async with open_terminal(game) as terminal:
        served = await running.describe(game, terminal)
        await codemojex_commands.exercise(game, terminal)
        await emq_commands.exercise(game, terminal)
        variables = await environment.describe(terminal) + await service.describe(terminal)
    return {"running": served, "commands": terminal.lines, "environment": variables}
