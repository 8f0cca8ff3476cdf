"""The queue API. Each state transition is one method and one Lua script."""
