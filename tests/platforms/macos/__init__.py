"""Runs `make play` and `make test` under an imitation of macOS."""
