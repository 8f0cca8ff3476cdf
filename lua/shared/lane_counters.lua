-- Remove a lane that has become empty from the ring and from `groups`.
local function ring_remove(base, group)
  redis.call('LREM', base .. 'ring', 0, group)
  redis.pcall('SREM', base .. 'groups', group)
end

-- Subtract `jobs` (1 by default) from a group's in-flight count, and return the new count.
local function decrement_in_flight(base, group, jobs)
  local in_flight = redis.call('HINCRBY', base .. 'gactive', group, -(jobs or 1))
  if in_flight <= 0 then
    redis.call('HDEL', base .. 'gactive', group)
    return 0
  end
  return in_flight
end

-- Add a lane to the ring if it has jobs, may be served and is not already there.
local function ring_add_if_missing(base, group, in_flight)
  if redis.call('ZCARD', base .. 'g:' .. group .. ':pending') > 0
    and is_open(base, group, in_flight)
    and not redis.call('LPOS', base .. 'ring', group)
  then
    ring_add(base, group)
  end
end
