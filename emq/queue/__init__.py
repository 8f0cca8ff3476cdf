"""The queue API. Each change of a job's state is made by one method, which runs one Lua script."""
