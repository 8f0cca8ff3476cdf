"""A cron expression runs when it reads as if it would, or is refused."""

from __future__ import annotations

from datetime import datetime

import pytest

import emq
from emq.django import options
from emq.keys import Keyspace
from emq.queue.repeats import Repeat, Repeats
from tests.support.requirements import require_cron_seconds

SPRING, AUTUMN = "2027-03-27T12:00+01:00", "2027-10-30T12:00+02:00"


def require_fields(expression: str) -> None:
    if len(expression.split()) == 6:
        require_cron_seconds()


@pytest.mark.parametrize(
    "expression",
    ["*/90 * * * *", "0,5/61 * * * *", "0 */25 * * *", "0 0 */32 * *", "0 0 1 */13 *", "0 0 * * */8",
     "*/61 * * * * *", "0 0 */36 * * *"],
)  # fmt: skip
async def test_a_step_beyond_its_field_is_refused(jobs, expression):
    require_fields(expression)

    with pytest.raises(emq.MalformedArgument, match="every="):
        emq.App().task(cron=expression)(lambda: None)
    with pytest.raises(emq.MalformedArgument, match="list the times"):
        options(cron=expression)
    with pytest.raises(emq.MalformedArgument, match=r"repeats\.every"):
        await jobs.repeats.cron("sync", expression, "")
    assert await jobs.repeats.browse() == []


@pytest.mark.parametrize(
    "expression", ["*/60 */24 */31 */12 */7", "*/60 */60 */24 */31 */12 */7", "0-30/15,45 9 * * MON-FRI"]
)
async def test_a_step_within_its_field_is_accepted(jobs, expression):
    require_fields(expression)

    assert emq.App().task(cron=expression)(lambda: None).options.cron == expression
    assert await jobs.repeats.cron("sync", expression, "")


async def test_a_stored_schedule_with_a_long_step_still_fires(jobs):
    await Repeats(jobs.conn, jobs.name, clock=lambda: 0).cron("sync", "0 * * * *", "")
    await jobs.conn.command("HSET", Keyspace(jobs.name).record("sync"), "cron", "*/90 * * * * UTC")

    assert await Repeats(jobs.conn, jobs.name, clock=lambda: 3_600_000).fire() == 1
    assert [repeat.next_ms for repeat in await jobs.repeats.browse()] == [7_200_000]


@pytest.mark.parametrize(
    ("expression", "start", "runs_in_utc"),
    [
        ("30 2 * * *", SPRING, ["28 01:00:00", "29 00:30:00"]),
        ("0 30 2 * * *", SPRING, ["28 01:00:00", "29 00:30:00"]),
        ("*/30 30 2 * * *", SPRING, ["28 01:00:00", "29 00:30:00", "29 00:30:30"]),
        ("15 30 2 * * *", SPRING, ["28 01:00:00", "29 00:30:15"]),
        ("30 2 * * *", AUTUMN, ["31 00:30:00", "01 01:30:00"]),
        ("0 30 2 * * *", AUTUMN, ["31 00:30:00", "01 01:30:00"]),
        ("0 30 2 * * *", "2027-10-31T02:10+01:00", ["01 01:30:00"]),
        # An expression whose minute or hour begins with * follows the clock.
        ("*/60 2 * * *", AUTUMN, ["31 00:00:00", "31 01:00:00", "01 01:00:00"]),
        ("0 */60 2 * * *", AUTUMN, ["31 00:00:00", "31 01:00:00", "01 01:00:00"]),
        ("0 30 * * * *", "2027-10-31T02:00+02:00", ["31 00:30:00", "31 01:30:00", "31 02:30:00"]),
    ],
)
def test_a_fixed_time_runs_once_on_the_day_of_a_clock_change(expression, start, runs_in_utc):
    require_fields(expression)
    start_ms = int(datetime.fromisoformat(start).timestamp() * 1_000)

    _, *runs = Repeat("digest", b"", start_ms, cron=f"{expression} Europe/Berlin").times(len(runs_in_utc) + 1)

    assert [f"{run:%d %H:%M:%S}" for run in runs] == runs_in_utc
