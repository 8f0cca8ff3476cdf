"""Logs, redaction of secrets, error reports and histograms."""
