"""Periodic work that no job asks for: reaping, promoting, repeats, declarations and flow signals."""
