"""Rooms, their members, and the games opened in them with their options."""
