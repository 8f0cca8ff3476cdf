"""Defines tasks and enqueues their calls. `emq.worker.tasks` runs them."""
