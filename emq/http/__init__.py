"""The limits that every HTTP listener applies, and a small server for the console and the metrics.

This package is internal. It uses only the standard library, so that it works wherever emq is installed.
"""
