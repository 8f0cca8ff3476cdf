"""The server keeps each task's history within its age and size, and finds and forgets its records."""

from __future__ import annotations

import random

import pytest

import emq
from emq.errors import MalformedArgument, MalformedId
from emq.queue import completed
from emq.queue.completed import CompletedJobs
from emq.queue.completed_job import MIN_HISTORY_BYTES, VALUE_BYTES, decode_record, encode_record

DAY_MS = 86_400_000


async def claimed(jobs, count):
    await jobs.enqueue_many([(id, "") for id in emq.mint_many("JOB", count)])
    return await jobs.claim_batch(count)


async def complete(
    jobs, claims, values, task="send", *, keep_ms=DAY_MS, max_bytes=5_000_000, lane=None, result=None
):
    """Complete jobs as a worker does, with these arguments in their records."""
    records = [
        b"%d %d %b" % (keep_ms, max_bytes, encode_record(claim.id, 1, 0, 0, lane, value, result))
        for claim, value in zip(claims, values, strict=True)
    ]
    return await jobs._complete_many(claims, None, 1_000, 1_000, [task.encode()] * len(claims), records)


async def record(jobs, values, *args, **options):
    claims = await claimed(jobs, len(values))
    await complete(jobs, claims, values, *args, **options)
    return [claim.id for claim in claims]


async def age(jobs, keys, ms, task="send"):
    """Make a task's records older."""
    for member in await jobs.conn.command("ZRANGE", keys.history(task), 0, -1):
        await jobs.conn.command("ZINCRBY", keys.history(task), -ms, member)


async def assert_size_is_exact(jobs, keys, task="send"):
    members = await jobs.conn.command("ZRANGE", keys.history(task), 0, -1)
    size = int((await jobs.conn.command("HGET", keys.completed, task) or b"0").split()[0])
    assert size == sum(len(member) + len(member) // 4 + 140 for member in members)


async def test_a_resent_or_stale_completion_leaves_no_second_record(jobs, keys):
    done, stale = await claimed(jobs, 2)
    await jobs.retry(stale.id, stale.token, delay_ms=DAY_MS)

    for _ in range(2):
        await complete(jobs, [done, done, stale], [1, 2, 3])

    assert [(job.id, job.arguments) for job in await jobs.admin.completed()] == [(done.id, 1)]
    assert await jobs.conn.command("HGET", keys.job(done.id), "task") == b"send"
    await assert_size_is_exact(jobs, keys)


@pytest.mark.slow
@pytest.mark.parametrize("is_full", [False, True], ids=["with room", "full"])
async def test_a_flood_stays_within_its_bytes_and_spares_other_tasks(own_real_server, is_full):
    rng = random.Random(1)
    async with emq.connect(own_real_server.url) as conn:
        jobs, keys = conn.queue("mail"), emq.Keyspace("mail")
        receipts, claims = await record(jobs, ["ada@"], "receipt"), await claimed(jobs, 3_000)
        own_real_server.command("CONFIG", "SET", "maxmemory", int(is_full))

        for start, length in zip(range(0, 3_000, 200), [0] * 10 + [3_000, 20, 2_050, 300, 0], strict=True):
            batch = claims[start : start + 200]
            await complete(jobs, batch, [rng.randbytes(length // 2).hex() for _ in batch], max_bytes=300_000)
            assert await conn.command("MEMORY", "USAGE", keys.history("send"), "SAMPLES", 0) <= 300_000
            assert [job.id for job in await jobs.admin.completed(task="send", limit=1)] == [batch[-1].id]

        assert await conn.command("MEMORY", "USAGE", keys.history("send"), "SAMPLES", 0) > 150_000
        assert [job.id for job in await jobs.admin.completed(text="ada@")] == receipts
        assert await jobs.admin.forget_completed(id=claims[-1].id) == 1
        assert not await CompletedJobs(conn, keys).trim()
        await assert_size_is_exact(jobs, keys)


async def test_an_expired_record_is_hidden_at_once_and_deleted_by_a_completion_or_a_trim(jobs, keys):
    history = CompletedJobs(jobs.conn, keys)
    (old,) = await record(jobs, ["old"])
    await age(jobs, keys, DAY_MS - 60_000)
    await record(jobs, ["new"])
    assert len(await jobs.admin.completed()) == 2
    await age(jobs, keys, 60_000)

    (kept,) = await jobs.admin.completed()
    assert (kept.arguments, await jobs.admin.completed(id=old)) == ("new", [])
    assert await history.coverage() == {"send": kept.finished_ms}

    await record(jobs, ["newest"])
    assert await jobs.conn.command("ZCARD", keys.history("send")) == 2
    assert DAY_MS - 60_000 < await jobs.conn.command("PTTL", keys.history("send")) <= DAY_MS
    await age(jobs, keys, DAY_MS - 60_000)
    await history.trim()
    assert await jobs.conn.command("ZCARD", keys.history("send")) == 1
    await assert_size_is_exact(jobs, keys)
    await age(jobs, keys, 60_000)
    await history.trim()
    assert await jobs.conn.command("EXISTS", keys.history("send"), keys.completed) == 0


async def test_the_size_starts_again_after_a_history_has_expired_as_a_whole(jobs, keys):
    await record(jobs, ["x" * 3_000] * 4, max_bytes=MIN_HISTORY_BYTES)
    await jobs.conn.command("DEL", keys.history("send"))

    await record(jobs, ["x" * 3_000] * 4, max_bytes=MIN_HISTORY_BYTES)

    assert len(await jobs.admin.completed()) == 4
    await assert_size_is_exact(jobs, keys)


@pytest.mark.slow
async def test_a_lowered_limit_is_reached_in_bounded_steps(jobs, keys):
    await record(jobs, [0] * 2_400)
    await record(jobs, [0], max_bytes=MIN_HISTORY_BYTES)
    history = CompletedJobs(jobs.conn, keys)

    assert await jobs.conn.command("ZCARD", keys.history("send")) > 1_200
    assert [await history.trim(), await history.trim()] == [True, False]
    assert 100 < await jobs.conn.command("ZCARD", keys.history("send")) < 130


async def test_pages_list_each_record_once_although_many_share_a_millisecond(jobs, monkeypatch):
    monkeypatch.setattr(completed, "STEP_RECORDS", 3)
    monkeypatch.setattr(completed, "_FIRST_STEP_RECORDS", 2)
    for task, count in (("send", 7), ("bill", 1), ("send", 1), ("bill", 5), ("send", 3)):
        await record(jobs, [0] * count, task)
    listed, before = [], ""

    while page := await jobs.admin.completed(limit=4, before=before):
        listed, before = listed + page, page[-1].cursor

    assert len({job.id for job in listed}) == len(listed) == 17
    assert [job.cursor for job in listed] == sorted((job.cursor for job in listed), reverse=True)


async def test_filters_combine(jobs):
    (acme,) = await record(jobs, ["ada@"], lane="acme")
    (bolt,) = await record(jobs, ["ada@"], "bill", lane=emq.group("LAN", "bolt"))
    (bo,) = await record(jobs, ["bo@"])

    for filters, ids in (
        ({"text": "ada@"}, {acme, bolt}),
        ({"text": "ada@", "task": "send"}, {acme}),
        ({"lane": "bolt"}, {bolt}),
        ({"lane": emq.group("LAN", "acme")}, {acme}),
        ({"id": bo}, {bo}),
        ({"id": bo, "text": "ada@"}, set()),
        ({"text": bo[:3]}, set()),
    ):
        assert {job.id for job in await jobs.admin.completed(**filters)} == ids, filters


async def test_forgetting_removes_the_text_from_every_record(jobs, keys, monkeypatch):
    monkeypatch.setattr(completed, "STEP_RECORDS", 2)
    name = 'Zoë "O\\K"'
    await record(jobs, [{"to": [name.upper()]}] * 5)
    await record(jobs, [None], "bill", result=f"sent to {name}")
    await record(jobs, [None], lane=name)
    await jobs.admin.add_log((logged := await claimed(jobs, 1))[0].id, f"for {name}")
    await complete(jobs, logged, [None])
    kept = await record(jobs, ["Bo"])

    assert await jobs.admin.forget_completed(text=name, task="other") == 0
    assert await jobs.admin.forget_completed(text=name) == 8

    assert [job.id for job in await jobs.admin.completed()] == kept
    assert await jobs.conn.command("HKEYS", keys.completed) == [b"send"]
    await assert_size_is_exact(jobs, keys)
    assert await jobs.admin.forget_completed(task="send") == 1


@pytest.mark.parametrize(
    ("text", "arguments", "is_match"),
    [
        ("Tom", {"customer": "Bo"}, False),
        ("Tom", {"order": {"customer_id": 7}}, False),
        ("args", {"args": [1], "kwargs": {}}, False),
        ("null", {"to": None}, False),
        ("Tom", {"customer": "Tomas and Tom's dog"}, True),
        ("Tom", {"scores": {"tom": 7}}, True),
        ("ada@", {"sent": {"ada@example.org": True}}, True),
        ("1149", {"order": 1149}, True),
        ("1149", {"file": "order1149_v2.pdf"}, True),
        ("ada@example.org", {"to": "Ada <ada@example.org>."}, True),
        ("ada@example.org", {"to": "\u7ed9ada@example.org\u7684"}, True),
        ("ada@example.org", {"log": "sent to 'ada@example.org'"}, True),
        ("@ada", {"text": "hi@ada!"}, True),
        ("\u674e\u660e", {"text": "\u7ed9\u674e\u660e\u7684"}, True),
        (" ada@example.org\n", {"to": "ada@example.org"}, True),
        ("Jos\u00e9", {"to": "JOSE\u0301"}, True),
        ("Jose\u0301", {"to": "Jos\u00e9"}, True),
    ],
    ids=ascii,
)
async def test_text_matches_what_people_wrote_and_not_the_names_of_fields(jobs, text, arguments, is_match):
    await record(jobs, [arguments])

    assert len(await jobs.admin.completed(text=text)) == is_match
    assert await jobs.admin.forget_completed(text=text) == is_match


@pytest.mark.parametrize(
    ("text", "value"),
    [
        ("Tom", "Tomas"),
        ("Zo", "Zo\u00eb"),
        ("149", 1149),
        ("149", 1490),
        ("ada@example.org", "nada@example.org"),
        ("ada@", "b.ada@example.org"),
        ("brien@example.org", "o'brien@example.org"),
        ("ada@example.co", "ada@example.com"),
        ("ada@example.co", "ada@example.co.uk"),
    ],
    ids=ascii,
)
async def test_part_of_a_word_finds_a_record_but_does_not_delete_it(jobs, text, value):
    await record(jobs, [{"to": value}])

    assert await jobs.admin.forget_completed(text=text) == 0
    assert len(await jobs.admin.completed(text=text)) == 1


async def test_forgetting_deletes_a_job_s_result_but_keeps_its_id_taken(jobs, keys):
    claims = ada, bo, reused = await claimed(jobs, 3)
    names = ["ada", "bo", "ada"]
    records = [
        b"%d 5000000 %b" % (DAY_MS, encode_record(c.id, 1, 0, 0, None, n, n))
        for c, n in zip(claims, names, strict=True)
    ]
    results = {claim.id: name for claim, name in zip(claims, names, strict=True)}
    await jobs._complete_many(claims, results, DAY_MS, DAY_MS, [b"send"] * 3, records)
    await jobs.admin.remove(reused.id)
    await jobs.enqueue(reused.id, "a new job")

    assert await jobs.admin.forget_completed(text="ada") == 2

    assert b"ada" not in repr(await jobs.conn.command("HGETALL", keys.job(ada.id))).encode()
    assert await jobs.admin.state(ada.id) == "absent"
    assert await jobs.enqueue(ada.id, "") == emq.DUPLICATE
    assert await jobs.conn.command("HMGET", keys.job(bo.id), "result", "linger") == [b"bo", None]
    assert await jobs.conn.command("HMGET", keys.job(reused.id), "state", "linger") == [b"pending", None]


async def test_a_task_may_be_named_without_its_module_unless_that_is_ambiguous(jobs):
    for task in ("shop.tasks.send", "shop.tasks.resend", "shop.bill", "mail.bill", "a.note", "note", "odd."):
        await record(jobs, [None], task)

    assert len(await jobs.admin.completed()) == 7

    for name, found in [("send", ["shop.tasks.send"]), ("bill", []), ("note", ["note"])]:
        assert [job.task for job in await jobs.admin.completed(task=name)] == found
        assert await jobs.admin.forget_completed(task=name) == len(found)


async def test_a_filter_that_would_match_everything_or_is_malformed_is_refused(jobs):
    (id,) = await record(jobs, ["a b"])

    for filters in (
        {},
        {"text": ""},
        {"text": " "},
        {"text": "", "task": "send"},
        {"id": ""},
        {"text": 7},
        {"id": "*"},
    ):
        with pytest.raises((MalformedArgument, MalformedId)):
            await jobs.admin.forget_completed(**filters)
    for filters in ({"before": id}, {"limit": 1_001}, {"task": print}, {"id": "JOB*"}):
        with pytest.raises((MalformedArgument, MalformedId)):
            await jobs.admin.completed(**filters)

    assert len(await jobs.admin.completed()) == 1


async def test_a_record_keeps_the_end_of_a_long_log(jobs):
    short, long = await claimed(jobs, 2)
    for number in range(22):
        await jobs.admin.add_log(short.id, str(number))
        await jobs.admin.add_log(long.id, f"{number} " + "é" * 1_000)
    await complete(jobs, [short, long], [0, 0])

    long_log, short_log = (job.log for job in await jobs.admin.completed())

    assert short_log == [str(number) for number in range(2, 22)]
    assert [line.split()[0] for line in long_log] == ["19", "20", "21"]


def nested(depth):
    value = []
    for _ in range(depth):
        value = [value]
    return value


@pytest.mark.parametrize(
    "body",
    [
        "é" * 10_000,
        ["line " * 50] * 1_000,
        {str(number): "x" * 90 for number in range(100)},
        "\ud800" * 9_000,
    ],
    ids=["string", "list", "dict", "surrogates"],
)
def test_a_long_value_is_shortened_without_losing_the_fields_after_it(body):
    stored = encode_record(emq.mint("JOB"), 1, 0, 0, None, {"body": body, "to": "ada@"}, body)

    assert len(stored) < 2 * VALUE_BYTES + 100
    assert decode_record("send", stored, 0).arguments["to"] == "ada@"


@pytest.mark.parametrize("value", [{'"' * 9_000: 1}, nested(100_000)], ids=["a long name", "too deep"])
def test_a_value_that_cannot_be_shortened_is_cut(value):
    stored = encode_record(emq.mint("JOB"), 1, 0, 0, None, value, None)

    assert len(stored) < VALUE_BYTES + 100
    assert decode_record("send", stored, 0).arguments.endswith("…")
