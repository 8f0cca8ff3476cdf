"""Outcomes and exceptions on their way from a task's child process to the worker."""

import pytest

import emq
from emq.app.returns import RefusedResult
from emq.worker.tasks.child_protocol import ChildTraceback, decode_reply, encode_raised, encode_returned
from tests.emq.tasks.process_tasks import Custom

OUTCOMES = [
    emq.Again(delay_ms=5, error="é\ud800", traceback="t"),
    emq.Later(delay_ms=7),
    emq.Dead("why", traceback="t"),
]


def test_results_round_trip_unchanged():
    assert decode_reply(encode_returned(emq.DONE)) is emq.DONE
    for sent in (emq.Result(b"\xff\n\n"), emq.Result(b""), RefusedResult("too large")):
        arrived = decode_reply(encode_returned(sent))
        assert (type(arrived), arrived.value) == (type(sent), sent.value)


@pytest.mark.parametrize("sent", OUTCOMES, ids=lambda one: type(one).__name__)
def test_an_outcome_keeps_its_fields_whether_returned_or_raised(sent):
    with pytest.raises(type(sent)) as raised:
        decode_reply(encode_raised(sent))

    assert vars(raised.value) == vars(decode_reply(encode_returned(sent))) == vars(sent)
    assert raised.value.__cause__ is None


@pytest.mark.parametrize(
    ("sent", "kind"),
    [
        (KeyError("missing"), KeyError),
        (FileNotFoundError(2, "No such file", "a.txt"), FileNotFoundError),
        (Custom(7, "odd"), RuntimeError),
        (ValueError(b"not JSON"), RuntimeError),
        (SystemExit(4), RuntimeError),
        (StopIteration(), RuntimeError),
    ],
    ids=repr,
)
def test_an_exception_keeps_its_type_where_it_can_be_rebuilt(sent, kind):
    with pytest.raises(kind) as raised:
        decode_reply(encode_raised(sent))

    assert str(sent) in str(raised.value)
    assert isinstance(raised.value.__cause__, ChildTraceback)
    assert type(sent).__name__ in str(raised.value.__cause__)
