"""The transactional outbox: notices and cards are written in the transaction that causes them."""
