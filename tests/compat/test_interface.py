"""Everything that a release offered is still offered. On a failure, restore the item or add an alias for it."""

import pytest

from tests.compat.frozen import RELEASES, interface
from tests.compat.probes import declared, running
from tests.compat.signatures import breaks

# 2272a5b inserted fields into these result types, so the two releases disagree and the later one stands.
# docs/operating/upgrade.md lists them. A new break never belongs here.
CONFLICTS = {
    "80f80da": {
        "codemojex.testing.facts:Played changed its positional order",
        "codemojex.testing.facts:Played now requires opened_by",
        "emq.options:WorkerStats changed its positional order",
        "emq:WorkerStats changed its positional order",
    }
}


def missing(probe, offered):
    offered = set(offered)
    return [
        f"{release}: {line}"
        for release in RELEASES
        for line in interface(release, probe)
        if line not in offered
    ]


@pytest.mark.parametrize("release", RELEASES)
def test_python_names_exist_and_accept_the_same_calls(release):
    found = {problem for line in interface(release, "python") for problem in breaks(line)}

    assert found == CONFLICTS.get(release, set())


def test_commands_flags_settings_and_other_declared_names_exist():
    assert missing("declared", declared.describe()) == []


@pytest.mark.usefixtures("starts_processes")
async def test_a_running_system_serves_the_same_routes_metrics_and_json_keys(game):
    assert missing("running", await running.describe(game)) == []
