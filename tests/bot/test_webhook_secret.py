"""The webhook secret is generated once and stored in a file."""

from __future__ import annotations

import re
from concurrent.futures import ThreadPoolExecutor

from codemojex.bot.webhook import load_or_create_secret


def test_secret_is_stable_and_readable_only_by_its_owner(tmp_path):
    first, second = (load_or_create_secret(tmp_path / "webhook.secret") for _ in range(2))

    # The secret uses only characters that Telegram accepts.
    assert first == second
    assert re.fullmatch(r"[A-Za-z0-9_-]{32,256}", first)
    assert (tmp_path / "webhook.secret").stat().st_mode & 0o777 == 0o600
    assert [path.name for path in tmp_path.iterdir()] == ["webhook.secret"]


def test_concurrent_callers_get_the_same_secret(tmp_path):
    with ThreadPoolExecutor(8) as pool:
        made = set(pool.map(lambda _: load_or_create_secret(tmp_path / "webhook.secret"), range(64)))
    assert len(made) == 1
