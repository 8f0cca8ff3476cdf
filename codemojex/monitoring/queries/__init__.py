"""The SQL behind operator reports. Each function takes an open transaction."""
