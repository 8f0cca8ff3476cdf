"""`emq.App.buffer`, which enqueues calls in bursts and resends them until they have landed."""
