"""Fault injection with real processes and connections, at every step of a guess, to check the guarantees."""
