"""What an action runs in."""
