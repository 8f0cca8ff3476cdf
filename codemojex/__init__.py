"""A Mastermind-style Telegram game."""

import sys

from codemojex.compat.aliases import AliasFinder

sys.meta_path.insert(0, AliasFinder())  # keeps earlier releases' imports working
