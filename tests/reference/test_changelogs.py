"""The changelogs lead to the steps that an upgrade needs."""

from __future__ import annotations

import re

import pytest

from tests.reference.markdown import ROOT

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("changelog", ["CHANGELOG.md", "docs/emq/changelog.md"])
def test_every_release_links_to_the_upgrade_notes_of_its_predecessor(changelog):
    releases = (ROOT / "docs/reference/releases.md").read_text("utf-8")
    notes = re.findall(r"\| \[Notes\]\((#[\w-]+)\)", releases)
    _, *sections, _first_release = (ROOT / changelog).read_text("utf-8").split("\n## ")

    assert sections
    assert [
        section.partition("\n")[0]
        for section, anchor in zip(sections, notes, strict=True)
        if f"releases.md{anchor})" not in section.partition("\n- ")[0]
    ] == []
