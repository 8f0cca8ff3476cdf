"""Key names and the validation of their parts."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

import emq
from emq.errors import MalformedId, MalformedQueue
from emq.ids import is_valid
from emq.keys import Keyspace
from emq.keys import slot as slot_of

VECTORS = json.loads((Path(__file__).parent / "branded_ids.json").read_text())


@pytest.mark.parametrize("name", ["cm", "cm.notify", "A-Z_0.9", "x" * 128])
def test_valid_queue_name_is_accepted(name: str) -> None:
    assert Keyspace(name).pending == f"emq:{{{name}}}:pending"


@pytest.mark.parametrize("name", ["", "emq", "a b", "a:b", "a{b}", "ä", "x" * 129, "cm\n", None, b"cm"])
def test_invalid_queue_name_is_refused(name: str) -> None:
    with pytest.raises(MalformedQueue, match="not a valid queue name"):
        Keyspace(name)


@pytest.mark.slow
@given(st.text(max_size=20))
def test_only_a_valid_branded_id_can_be_used_in_a_key(text: str) -> None:
    keys = Keyspace("cm")
    if is_valid(text):
        assert keys.job(text) == f"emq:{{cm}}:job:{text}"
        assert keys.lane(text) == f"emq:{{cm}}:g:{text}:pending"
        return
    for build in (keys.job, keys.lane):
        with pytest.raises(MalformedId):
            build(text)


@pytest.mark.parametrize(
    ("key", "slot"), [*VECTORS["slots"].items(), ("emq:{a}b}:x", 15495), ("emq:{}:x", 1432)]
)
def test_slot_of_matches_the_cluster_key_slot(key: str, slot: int) -> None:
    assert slot_of(key) == slot
    assert slot_of(key.encode()) == slot


def test_all_keys_of_a_queue_live_in_one_slot() -> None:
    keys = Keyspace("cm")
    id = emq.mint("JOB")
    names = [getattr(keys, name) for name in keys.__slots__ if name != "queue"]

    slots = {slot_of(key) for key in [*names, keys.job(id), keys.lane(id), keys.metric("completed")]}

    assert len(slots) == 1
