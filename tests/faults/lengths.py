"""Environment variables that set the extent of the fault tests, which is small by default.

FAULTS           if set, run all the tests, as `make faults` does
FAULTS_SEED      the random seed, which a failing run prints
FAULTS_LONG      if set, run every case, with long outages
"""

from __future__ import annotations

import os

SEED = int(os.environ.get("FAULTS_SEED", "7"))
WHOLE = bool(os.environ.get("FAULTS"))
LONG = bool(os.environ.get("FAULTS_LONG"))
