"""Counts the commands that an idle worker sends, which hosted servers bill for."""
