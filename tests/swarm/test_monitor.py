"""The load test's monitor keeps counting while the queue server is down."""

import emq
from codemojex.config.settings import read_settings
from codemojex.swarm.monitor import Monitor


async def test_the_queue_depth_is_unknown_during_an_outage(store, own_real_server):
    async with emq.connect(own_real_server.url) as conn:
        monitor = Monitor(store, conn, read_settings(_env_file=None))
        assert (await monitor.counts()).depth == 0

        own_real_server.kill()

        assert (await monitor.counts()).depth is None
