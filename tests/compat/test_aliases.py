"""The tables of moved modules. Their entries are strings, so no linter notices when one of them goes stale."""

import importlib
import sys

import pytest
from codemojex.compat.aliases import ALIASES as GAME_ALIASES

import emq
from emq.compat.aliases import ALIASES as EMQ_ALIASES


@pytest.mark.parametrize("name", [*EMQ_ALIASES, *GAME_ALIASES, "codemojex.localtg"])
def test_a_moved_module_has_every_name_that_it_exports(name):
    module = importlib.import_module(name)

    assert module.__all__
    assert [each for each in module.__all__ if not hasattr(module, each)] == []


def test_a_moved_module_gives_the_same_objects_as_the_current_one():
    from codemojex.play.games import Cause
    from emq.worker.tasks.definition import Task

    from codemojex.play.rooms.games import EndReason

    assert Task is emq.Task
    assert Cause is EndReason


@pytest.mark.parametrize(
    ("name", "exported"), [("emq.worker.tasks", "App"), ("codemojex.localtg", "Options")]
)
def test_a_folder_left_behind_by_an_earlier_release_does_not_hide_its_alias(
    name, exported, tmp_path, monkeypatch
):
    parent, _, folder = name.rpartition(".")
    (tmp_path / folder / "__pycache__").mkdir(parents=True)
    monkeypatch.setattr(sys.modules[parent], "__path__", [*sys.modules[parent].__path__, str(tmp_path)])
    monkeypatch.delitem(sys.modules, name, raising=False)

    assert hasattr(importlib.import_module(name), exported)


@pytest.mark.parametrize(
    "name", ["emq.nothing", "emq.worker.tasks.nothing", "emq.jobs.nothing", "codemojex.nothing"]
)
def test_a_module_that_never_existed_is_not_found(name):
    with pytest.raises(ModuleNotFoundError):
        importlib.import_module(name)
