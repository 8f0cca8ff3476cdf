"""Contenders take turns, and one that fails does not stop the others."""

from __future__ import annotations

from functools import partial

from bench.peers.driver import DriverError
from bench.peers.installing import NotInstalled
from bench.records import Raw
from bench.rounds import Rounds


async def test_contenders_alternate_and_a_failed_one_loses_its_runs():
    rounds, turns = Rounds(), []

    async def run(name: str) -> Raw:
        turns.append(name)
        if name == "b" and turns.count(name) == 2:
            raise DriverError("exited")
        return {"turn": len(turns)}

    for name in "abc":
        with rounds.preparing(name):
            if name == "c":
                raise NotInstalled("too old")
            rounds.contenders[name] = partial(run, name)

    assert await rounds.run(3) == {
        "rounds": 3,
        "absent": {"b": "exited", "c": "too old"},
        "runs": {"a": [{"turn": 1}, {"turn": 3}, {"turn": 5}]},
    }
    assert turns == list("ababa")
