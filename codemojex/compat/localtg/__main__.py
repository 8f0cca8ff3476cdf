"""``python -m codemojex.localtg``, an alias of ``python -m codemojex.local.telegram``."""

import sys

from codemojex.local.telegram.__main__ import main

if __name__ == "__main__":
    sys.argv.insert(1, "--public")  # under this name --host takes any address; the default is still loopback
    sys.exit(main())
