"""Connection and request limits for HTTP listeners, and a small HTTP server for the console and metrics.

This package is internal. It uses only the standard library, so that it works wherever emq is installed.
"""
