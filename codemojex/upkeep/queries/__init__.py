"""The SQL behind the sweep, retention and broadcasts. Each function takes an open transaction."""
