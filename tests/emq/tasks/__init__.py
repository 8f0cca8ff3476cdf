"""Tests of `emq.task`."""
