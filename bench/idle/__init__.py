"""Counts the commands of an idle worker, including those inside scripts, which hosted servers bill for."""
