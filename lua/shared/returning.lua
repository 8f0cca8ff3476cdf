-- include: claimable
-- include: in_flight

-- Move an active job back to the set that it was claimed from. `depth` is that set's size, if the caller has read it.
-- Further arguments are fields and values for the job's row.
local function return_job(base, group, id, depth, ...)
  make_claimable(base, group, id, depth, group and in_flight_of(base, group) - 1)
  redis.call('HSET', base .. 'job:' .. id, 'state', 'pending', ...)
  redis.call('ZREM', base .. 'active', id)
  if group then
    pcall(decrement_in_flight, base, group, 1) -- ignore errors: the job has already moved
  end
end
