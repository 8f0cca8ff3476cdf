"""Tests of `emq.App` and its tasks."""
