"""A poll bot to copy, and a launcher that runs it against the simulated Telegram."""
