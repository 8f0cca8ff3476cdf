"""docs/contributing/miniapp-api.md lists the API's routes and errors, and types.js the fields of its objects."""

from __future__ import annotations

import re
from pathlib import Path

from codemojex.miniapp import serializers
from codemojex.miniapp.errors import STATUS_BY_REASON
from codemojex.miniapp.routes import ROUTES, friends, records, session, settings

PAGE = (Path(__file__).parents[2] / "docs/contributing/miniapp-api.md").read_text("utf-8")
TYPES = (Path(serializers.__file__).parent / "static/types.js").read_text("utf-8")


def test_routes_match_the_route_table():
    assert set(re.findall(r"^\| `(\w+ api/.+?)` \|", PAGE, re.MULTILINE)) == {route.name for route in ROUTES}


def test_each_reason_is_listed_with_its_status():
    listed = {
        reason: statuses.split(", ")
        for statuses, reasons in re.findall(r"^\| ([\d, ]+) \| (.+) \|$", PAGE, re.MULTILINE)
        for reason in re.findall(r"`(\w+)`", reasons)
    }
    assert STATUS_BY_REASON.keys() <= listed.keys()
    assert [reason for reason in listed if str(STATUS_BY_REASON.get(reason, 409)) not in listed[reason]] == []


def test_each_serialized_field_is_described():
    source = "".join(
        Path(module.__file__).read_text("utf-8")
        for module in (serializers, friends, records, session, settings)
    )
    fields = set(re.findall(r'"(\w+)": ', source))
    assert len(fields) > 50
    described = re.findall(r"(\w+)[:}]", PAGE) + re.findall(r"(\w+): ", TYPES)
    described += re.findall(r"@property \{.*\} \[?(\w+)", TYPES)
    assert fields - set(described) == set()
