"""Conformance tests, run on every kind of server and on a cluster.

They cover server-side behaviour: scripts, errors, restarts and slots. Client-side behaviour is tested on one server,
in the sibling folders. A test here that sends no command is marked with ``sends_nothing``.
"""

from __future__ import annotations

import pytest

sends_nothing = pytest.mark.parametrize("anywhere_url", ["valkey"], indirect=True)
"""Runs a test of client-side validation on one server only."""
