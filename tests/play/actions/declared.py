"""Every action that the game declares, by its name below `codemojex.play.actions`."""

from __future__ import annotations

import pkgutil
from importlib import import_module

from codemojex.play import actions
from codemojex.play.actions.action import Action

ACTIONS = {
    f"{module.name.removeprefix(f'{actions.__name__}.')}.{name}": each
    for module in pkgutil.walk_packages(actions.__path__, f"{actions.__name__}.")
    for name, each in vars(import_module(module.name)).items()
    if isinstance(each, Action)
}
