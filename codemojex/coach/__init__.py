"""Enqueue players' requests for coaching, and answer them with tips and game reviews."""
