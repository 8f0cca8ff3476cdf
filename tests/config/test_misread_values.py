"""A thousand that is written as 1.000 is not read as one."""

from __future__ import annotations

import os
from unittest import mock

import pytest

from codemojex.config.settings import BadSettings, Settings

KEPT_NAMES = [name.upper() for name in Settings.model_fields if "kept" in name]


@pytest.fixture(autouse=True)
def _empty_environment(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with mock.patch.dict(os.environ, {"HOME": str(tmp_path), "_": "codemojex"}, clear=True):
        yield


def error_for(name, value):
    os.environ[name] = value
    with pytest.raises(BadSettings) as caught:
        Settings()
    return str(caught.value)


@pytest.mark.parametrize("name", KEPT_NAMES)
def test_a_point_between_thousands_is_refused_like_a_comma(name):
    expected = error_for(name, "1,000")

    assert name in expected
    for value in ("1.000", "36.000", "365.000", "+1.000", "01.000", '" 1.000 "'):
        assert error_for(name, value) == expected


def test_other_decimal_zeros_keep_their_meaning():
    for value, days in {"30.0": 30, "30.00": 30, "30.0000": 30, "1000.000": 1_000, "0.000": 0}.items():
        os.environ.update(GAMES_KEPT_DAYS=value, GUESSES_GROUP="30.000")
        assert (Settings().games_kept_days, Settings().guesses_group) == (days, 30)
