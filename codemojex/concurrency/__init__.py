"""Building blocks for background work: batching, retries and the event loop."""
