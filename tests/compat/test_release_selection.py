"""The rule by which ``make test-release`` chooses and adapts the tests of an earlier release."""

from unittest import mock

import pytest

from codemojex.local.telegram import CannotDo
from tests.compat.release_tests.conflicts import reason_for
from tests.compat.release_tests.game_flows import excuse
from tests.compat.release_tests.selection import Api, adapt

MOVED = {"pack": "emq.connection.resp", "Worker": "emq.worker.worker"}
API = Api(frozenset({"emq", "emq.errors"}), frozenset({"Worker"}), lambda _, name: MOVED.get(name))

IMPORTS = """
import emq
from codemojex.cli.main import run
from emq.cli.main import app
from emq.connection.wire import pack
from emq.errors import Gone
from emq.worker.old import Worker
PACKED = pack()
def helper(): return PACKED
class Own:
    def __init__(self): self._mine = 1
"""


@pytest.mark.parametrize(
    ("test", "is_kept"),
    [
        ("(): Worker(Gone, emq.Worker, emq.errors.Gone, app)", True),
        ("(value: pack): value._replace(Own()._mine)", True),
        ("(monkeypatch): monkeypatch.setattr(os, 'getpid', None)", True),
        ("(caplog): assert 'the server is back' in caplog.text", True),
        ("(): pack()", False),
        ("(): run()", False),
        ("(): helper()", False),
        ("(helper): pass", False),
        ("(worker): worker._held", False),
        ("(): emq.scripts.script()", False),
        ("(monkeypatch): monkeypatch.setattr('emq.nodes.FEW', 1)", False),
        ("(caplog): until(lambda: 'the server is back' in caplog.text)", False),
    ],
)
def test_only_tests_of_the_public_api_are_kept(test, is_kept):
    _, kept, removed = adapt(f"{IMPORTS}def test_it{test}", API)

    assert (kept, removed) == ((["test_it"], []) if is_kept else ([], ["test_it"]))


def test_fixture_requested_by_a_usefixtures_mark_counts_as_a_dependency():
    source = f"{IMPORTS}@pytest.mark.usefixtures('helper')\ndef test_it(): pass"

    assert adapt(source, API)[1:] == ([], ["test_it"])


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ("from emq.errors import Missing", "from emq.errors import Missing"),
        ("from emq.worker.old import Worker", "from emq.worker.worker import Worker"),
        ("from emq.connection.wire import pack", "from emq.connection.resp import pack"),
        ("from emq.connection.wire import missing", "from released_emq.connection.wire import missing"),
    ],
)
def test_missing_name_is_supplied_by_the_adapter_only_if_it_is_internal(before, after):
    assert adapt(before, API)[0] == after


@pytest.mark.parametrize(
    ("body", "passes"),
    [
        ("assert 'some words' in 'other'", True),
        ("assert sentence in 'other'", True),
        ("assert 'other'.startswith('some words')", True),
        ("with pytest.raises(ValueError, match='some words'): int('x')", True),
        ("assert 'dead' == 'pending'", False),
        ("assert state == 'pending'", False),
        ("assert len('some words') == 0", False),
        ("with pytest.raises(KeyError, match='some words'): int('x')", False),
    ],
)
def test_comparison_ignores_wording_but_nothing_else(body, passes):
    marked = "@pytest.mark.parametrize(('state', 'sentence'), [('dead', 'some words')])"
    names = {"pytest": pytest}
    exec(adapt(f"{marked}\ndef test_it(state, sentence):\n    {body}", API)[0], names)  # noqa: S102

    if passes:
        names["test_it"]("dead", "some words")
    else:
        with pytest.raises((AssertionError, ValueError)):
            names["test_it"]("dead", "some words")


def test_known_conflict_applies_only_to_its_release_and_test_parameters():
    test = "tests/emq/runtime/test_worker_crashes.py::test_only_the_crashing_job_dies"

    assert reason_for("71dd5f3", f"{test}[1-2]")
    assert not reason_for("71dd5f3", f"{test}[4-4]")
    assert not reason_for("2272a5b", f"{test}[1-2]")


def test_a_fixture_patches_a_name_where_it_has_moved():
    source, _, _ = adapt("def patient(monkeypatch): monkeypatch.setattr('emq.connection.wire.pack', 1)", API)

    assert "'emq.connection.resp.pack'" in source


FLOW = """def flow(press, winner):
    assert press() == (
        "an old sentence"
    )
    assert winner == "Ada"
    press()
"""


def test_an_outdated_line_excuses_neither_the_rest_of_its_flow_nor_a_missing_button():
    exec(excuse(excuse(FLOW, [2]), [2]), names := {})  # noqa: S102
    press = mock.Mock(return_value="a new sentence")

    names["flow"](press, "Ada")

    assert press.call_count == 2
    with pytest.raises(AssertionError):
        names["flow"](press, "Bo")
    with pytest.raises(CannotDo):
        names["flow"](mock.Mock(side_effect=[CannotDo("no such button"), ""]), "Ada")


def test_an_action_cannot_be_listed_as_outdated():
    with pytest.raises(ValueError, match="line 6"):
        excuse(FLOW, [6])
