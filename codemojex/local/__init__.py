"""Run the whole game on one machine, with a simulated Telegram and a terminal or web client."""
