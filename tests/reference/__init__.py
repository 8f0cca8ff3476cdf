"""Generates the pages of docs/reference from the code. Run `make docs` after changing what they describe."""
