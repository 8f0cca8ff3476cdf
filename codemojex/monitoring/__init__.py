"""Monitoring: heartbeats, health endpoints, metrics and the game's console pages."""
