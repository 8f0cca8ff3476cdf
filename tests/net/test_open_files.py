"""The shares of a process's open files fit its limit."""

from __future__ import annotations

import resource
from dataclasses import astuple

import pytest

from codemojex.net.open_files import FileShares, file_shares

NEEDED = 11_216


@pytest.fixture
def limits(monkeypatch):
    """The process's limits, newest last."""
    history = []
    monkeypatch.setattr(resource, "getrlimit", lambda _: history[-1])
    monkeypatch.setattr(resource, "setrlimit", lambda _, new: history.append(new))
    return history


@pytest.mark.parametrize(
    ("soft", "hard", "raised_to", "shares"),
    [
        (1_024, 524_288, NEEDED, FileShares()),  # systemd's defaults
        (256, resource.RLIM_INFINITY, NEEDED, FileShares()),
        (65_536, 65_536, 65_536, FileShares()),
        (256, 1_024, 1_024, FileShares(256, 256, 128, 64, 320)),
        (256, 256, 256, FileShares(64, 64, 32, 16, 80)),
    ],
)
def test_the_soft_limit_is_raised_as_far_as_needed(limits, soft, hard, raised_to, shares):
    limits.append((soft, hard))

    assert (file_shares(), limits[-1]) == (shares, (raised_to, hard))


def test_a_lower_limit_is_tried_if_the_system_refuses_the_one_it_reports(limits, monkeypatch):
    def set_limit(_, new):
        if new[0] > 10_240:
            raise ValueError
        limits.append(new)

    limits.append((256, resource.RLIM_INFINITY))
    monkeypatch.setattr(resource, "setrlimit", set_limit)

    assert sum(astuple(file_shares())) == limits[-1][0] == NEEDED // 2


def test_file_descriptor_allocations_never_exceed_the_limit():
    for files in range(64, 2 * NEEDED, 61):
        shares = astuple(FileShares.of(files))
        assert min(shares) > 0
        assert sum(shares) <= files
