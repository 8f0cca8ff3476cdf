"""What a worker of 0.5.0 or earlier starts for ``process=True``, if emq is upgraded while it runs."""

from emq.app.running.child import main

__all__ = ["main"]
