"""Player input: guesses, drafts, hints and the updates that carried them."""
