"""The format of the JSON that the page reads."""

from __future__ import annotations

from datetime import UTC, datetime

from codemojex.miniapp.responses import dumps


def test_dumps_writes_only_what_a_browser_can_parse():
    noon = datetime(2026, 5, 1, 12, tzinfo=UTC)

    text = dumps(["🍎", noon, noon.replace(microsecond=1_000), noon.date(), float("nan")]).decode()

    assert text == '["🍎","2026-05-01T12:00:00Z","2026-05-01T12:00:00.001000Z","2026-05-01",null]'
