"""Every lane, dead-letter and admin method, on each kind of server and over both protocols."""

from __future__ import annotations

import pytest

from tests.emq.core.makers import exercise_admin_methods


@pytest.mark.parametrize("protocol", [2, 3])
async def test_lane_and_admin_methods_work_over_resp2_and_resp3(
    server_url: str, queue: str, protocol: int
) -> None:
    await exercise_admin_methods(f"{server_url}&protocol={protocol}", queue)
