"""Rolling upgrades from the previous release and back, in several orders, by polling and by webhook."""

import pytest

from tests.compat.rolling.activities import ACTIVITIES, explore_every_command
from tests.compat.rolling.cluster import Setup
from tests.compat.rolling.rehearsal import BOTS_FIRST, INTERLEAVED, SENDERS_FIRST, Plan, rehearse

pytestmark = [pytest.mark.usefixtures("at_length"), pytest.mark.timeout(1800)]

ORDERS = {"bots first": BOTS_FIRST, "senders first": SENDERS_FIRST, "interleaved": INTERLEAVED}
by_polling_and_webhook = pytest.mark.parametrize("webhook", [False, True], ids=["polling", "webhook"])


@by_polling_and_webhook
@pytest.mark.parametrize("order", ORDERS.values(), ids=ORDERS)
async def test_upgrading_and_rolling_back_in_any_order_loses_no_guess_or_message(
    servers, tmp_path, order, webhook
):
    plan = Plan(Setup(webhook), upgrade=order, rollback=order)

    await rehearse(plan, ACTIVITIES, tmp_path, servers)


@by_polling_and_webhook
async def test_senders_of_both_releases_share_a_rate_limited_backlog(servers, tmp_path, webhook):
    plan = Plan(Setup(webhook, bots_send=True, rate_limits=True), INTERLEAVED, rollback=INTERLEAVED[::-1])

    await rehearse(plan, ACTIVITIES, tmp_path, servers)


async def test_every_command_and_button_works_with_either_release(servers, tmp_path):
    plan = Plan(Setup(webhook=True), upgrade=BOTS_FIRST, rollback=BOTS_FIRST, restart=["bot 1"], regulars=1)

    await rehearse(plan, [*ACTIVITIES, explore_every_command], tmp_path, servers)


async def test_both_releases_share_the_embedded_queue_server(servers, short_folder):
    plan = Plan(Setup(webhook=False), upgrade=INTERLEAVED, rollback=INTERLEAVED, regulars=1)

    await rehearse(plan, ACTIVITIES, short_folder, {"DATABASE_URL": servers["DATABASE_URL"]})
