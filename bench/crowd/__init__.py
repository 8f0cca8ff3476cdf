"""Measures a crowd that plays as people do: they arrive together, tap, and use the Mini App."""
