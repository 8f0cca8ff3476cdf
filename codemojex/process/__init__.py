"""Assemble, start, supervise and stop the long-running components ("parts") of a process."""
