"""Assemble, start, supervise and stop the parts of a process."""
