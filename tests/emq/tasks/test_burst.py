"""A burst of the buffer sends no call that would overtake one which the server has refused."""

from __future__ import annotations

import pytest

import emq
from emq.app.buffer import burst


async def test_a_permanent_refusal_holds_back_later_calls_while_a_transient_one_is_resent(conn, monkeypatch):
    note, sent_ids = emq.App().task(name="note")(lambda: None), []
    calls = [
        note.using(lane="acme").prepare(),
        note.using(lane="globex").prepare(),
        note.using(lane="acme", key="later").prepare(),  # it needs a request of its own
    ]
    refusals = {calls[0].id: emq.Refused("NOPERM"), calls[1].id: emq.Refused("OOM")}

    async def send_batch(_, batch):
        sent_ids.append([*batch.ids])
        return [refusals.pop(id, emq.ENQUEUED) for id in batch.ids], batch.ids

    async def connect():
        return conn

    monkeypatch.setattr(burst, "send_batch", send_batch)
    sending = burst.Burst(calls, connect)

    with pytest.raises(emq.ServerRefused):
        await sending.land(None)

    assert sent_ids == [[calls[0].id, calls[1].id], [calls[1].id]]
    assert sending.remaining_calls == [calls[0], calls[2]]
