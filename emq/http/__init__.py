"""The limits that HTTP listeners apply, and a small server for the console and the metrics.

This package is internal. It uses only the standard library, so that it works wherever emq is installed.
"""
