"""Friends, who compare their results in the daily."""
