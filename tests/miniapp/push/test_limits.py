"""The number of streams fits the limit on open files."""

from __future__ import annotations

import resource

import pytest

from codemojex.miniapp.push.limits import STREAMS_PER_PROCESS, stream_capacity


@pytest.mark.parametrize(
    ("soft", "hard", "raised_to", "streams"),
    [
        (1_024, 524_288, 10_512, STREAMS_PER_PROCESS),  # systemd's defaults
        (256, resource.RLIM_INFINITY, 10_512, STREAMS_PER_PROCESS),
        (65_536, 65_536, 65_536, STREAMS_PER_PROCESS),
        (1_024, 4_096, 4_096, 1_792),
        (256, 256, 256, 64),
    ],
)
def test_the_soft_limit_is_raised_as_far_as_needed(monkeypatch, soft, hard, raised_to, streams):
    limits = [(soft, hard)]
    monkeypatch.setattr(resource, "getrlimit", lambda _: limits[-1])
    monkeypatch.setattr(resource, "setrlimit", lambda _, new: limits.append(new))

    assert (stream_capacity(), limits[-1]) == (streams, (raised_to, hard))
