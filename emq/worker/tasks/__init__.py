"""Runs tasks in a worker: on the event loop, in a thread or in a child process."""
