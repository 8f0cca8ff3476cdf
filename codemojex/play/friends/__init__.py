"""Friends, who compare their results in the daily, and rivals, who play duels."""
