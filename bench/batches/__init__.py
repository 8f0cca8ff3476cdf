"""Measures batch tasks against those of other queues, and what a buffer and a batch task cost."""
