"""Run the tour in a temporary folder. Ctrl-C ends it quietly, even while it is loading."""

import asyncio
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

try:
    from .story import tell

    with TemporaryDirectory() as folder:
        asyncio.run(tell(Path(folder)))
except KeyboardInterrupt:
    sys.exit(130)
