"""The load test of the Mini App: players hold event streams and guess through its HTTP API."""
