"""The ``pytest11`` entry point, which loads ``codemojex.testing.plugin``.

pytest refuses to register one module under two names. Loading the plugin by its module name from here lets a project
also list it in ``pytest_plugins`` or pass it to ``-p``. ``-p no:codemojex`` turns automatic loading off.
"""

import pytest

# Every pytest run in the environment imports this module. Skip the plugin before pytest 8, which is too old for the
# plugin's hook wrapper.
pytest_plugins = ["codemojex.testing.plugin"] if getattr(pytest, "version_tuple", (0,)) >= (8,) else []
