"""Job ids that differ only in case belong to different jobs, even if the database ignores case, as MariaDB does."""

from __future__ import annotations

import pytest

from emq.outbox.tracking import Tracker
from emq.support.background import run_now
from emq.sync import Producer
from tests.emq.django.in_process import in_view

pytestmark = [
    pytest.mark.parametrize("empty_database_url", ["sqlite"], indirect=True),
    pytest.mark.parametrize("store", ["sqlalchemy", "django"]),
]


@pytest.fixture
def ids(shop) -> list[str]:
    """Make SQLite ignore the case of job ids. Return the ids of two rows, and a third that has no row."""
    with shop.engine.begin() as connection:
        sql = connection.exec_driver_sql("SELECT sql FROM sqlite_master WHERE name = 'emq_outbox'").scalar()
        connection.exec_driver_sql("DROP TABLE emq_outbox")
        connection.exec_driver_sql(sql.upper().replace("VARCHAR(14)", "VARCHAR(14) COLLATE NOCASE"))
    shop.write(["first", "second"])
    ids = [shop.rows()[0].job_id[:-2] + end for end in ("aa", "aA", "AA")]
    for row, id in zip(shop.rows(), ids, strict=False):
        shop.edit(row, job_id=id)
    return ids


@pytest.fixture
def tracker_of(shop, valkey_url):
    with Producer(valkey_url) as producer:
        yield lambda id: Tracker(producer.queue(shop.queue), id, "", shop.store, is_blocking=True)


def test_cancel_deletes_only_the_row_of_its_job(shop, ids, tracker_of):
    in_view(lambda: run_now(tracker_of(ids[1]).cancel()))

    assert [row.job_id for row in shop.rows()] == [ids[0]]


def test_status_does_not_report_another_job(ids, tracker_of):
    statuses = in_view(lambda: [run_now(tracker_of(id).status()) for id in ids])

    assert statuses == ["pending", "pending", "absent"]
