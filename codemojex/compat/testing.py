"""The `Setup` of ``codemojex.testing.table``, with its original order of positional arguments."""

from codemojex.compat.fields import with_keyword_only
from codemojex.testing import setup

Setup = with_keyword_only(setup.Setup, "usual")
