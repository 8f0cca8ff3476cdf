"""Operator and maintenance tasks: repair, retention, audit, reports and broadcasts."""
