"""Small internal helpers. They import nothing from the rest of emq."""
