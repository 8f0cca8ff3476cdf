"""Watching queues: what workers report, what is wrong, and how the commands, the console and the metrics show it."""
