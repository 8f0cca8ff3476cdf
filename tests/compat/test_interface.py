"""What a release offered is still offered and behaves the same. On a failure, restore it or add an alias."""

import inspect
import pkgutil
import re

import pytest

from tests.compat.frozen import RELEASES, added_by, interface, missing
from tests.compat.probes import (
    declared,
    defaults,
    django_backend,
    environment,
    miniapp,
    operations,
    python_api,
)
from tests.compat.signatures import breaks, defaults_of
from tests.support.releases import ROOT

# 2272a5b inserted fields into these result types, so the two releases disagree and the later one stands.
# docs/reference/releases.md lists them. A new break never belongs here.
CONFLICTS = {
    "80f80da": {
        "codemojex.testing.facts:Played changed its positional order",
        "codemojex.testing.facts:Played now requires opened_by",
        "emq.options:WorkerStats changed its positional order",
        "emq:WorkerStats changed its positional order",
    }
}


@pytest.mark.parametrize("release", RELEASES)
def test_python_names_exist_and_accept_the_same_calls(release):
    found = {problem for line in added_by(release, "python") for problem in breaks(line)}

    assert found == CONFLICTS.get(release, set())


def test_the_manual_lists_the_public_modules():
    section = (
        (ROOT / "docs/operating/upgrade.md")
        .read_text("utf-8")
        .split("## Public interface")[1]
        .split("\n## ")[0]
    )
    listed = matches(r"`((?:emq|codemojex)[a-z_.]*)`", re.findall(r"`[^`]+`", section))
    whole_modules = {re.sub(r"(?<=codemojex\.testing)\..*", "", name) for name in python_api.MODULES}
    former_names = {"emq.jobs", "emq.leases", "codemojex.localtg"}

    assert whole_modules - former_names <= listed <= whole_modules | python_api.NAMES.keys()


def test_python_defaults_match_earlier_releases():
    paths = {line.split()[0] for line in interface("python_defaults")}

    assert missing((line for path in paths for line in defaults_of(path)), "python_defaults") == []


def test_commands_flags_settings_and_other_declared_names_exist():
    assert missing(declared.describe(), "declared") == []


def test_flag_defaults_match_earlier_releases():
    assert missing(defaults.describe_flags(), "flag_defaults") == []


def test_django_options_and_worker_flags_match_earlier_releases():
    lines = django_backend.describe()

    assert missing(lines, "django") == []
    assert "flag emq_worker --backend VALUE" in lines


@pytest.mark.slow
@pytest.mark.timeout(900)  # about 150 commands, one after another
async def test_commands_variables_and_metrics_behave_as_in_earlier_releases(game):
    probes = await operations.describe(game)
    lines = [line for each in probes.values() for line in each]

    assert missing(lines, *probes) == []

    # Anything new needs a probe, so that the next release freezes it.
    with_json = matches(r"flag (.+) --json$", declared.describe())
    assert with_json - matches(r"json (.+?) \.", lines) == set()
    variables = environment.named_in_source() | matches(r"setting (\w+)", declared.describe())
    assert variables - matches(r"variable (\w+)", lines) == set()


@pytest.mark.game(**miniapp.SETUP)
async def test_mini_app_api_behaves_as_in_earlier_releases(game):
    lines = await miniapp.describe(game)

    assert missing(lines, "miniapp") == []

    # A new route needs a successful request in the probe.
    assert matches(r"route (\w+ api/.*)", lines) - matches(r"(\w+ api/\S+)(?: \(.*\))?: 2", lines) == set()


def matches(pattern, lines):
    return {match[1] for line in lines if (match := re.match(pattern, line))}


def paths_added_by(*releases):
    return {line.split()[0] for release in releases for line in added_by(release, "python")}


@pytest.mark.parametrize("release", RELEASES)
def test_removing_a_method_that_a_release_introduced_fails_its_check(release, monkeypatch):
    introduced = paths_added_by(release) - paths_added_by(*RELEASES[: RELEASES.index(release)])
    for path in sorted(each for each in introduced if "." in each.partition(":")[2]):
        class_path, _, name = path.rpartition(".")
        cls = pkgutil.resolve_name(class_path)
        if inspect.isfunction(vars(cls).get(name)) and not any(hasattr(base, name) for base in cls.__bases__):
            monkeypatch.delattr(cls, name)
            break
    else:
        pytest.skip("the release introduced no method")

    with pytest.raises(AssertionError, match=f"{name} is missing"):
        test_python_names_exist_and_accept_the_same_calls(release)
