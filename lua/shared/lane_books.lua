-- Update the bookkeeping of a lane whose last job has left.
local function ring_out(base, group)
  redis.call('LREM', base .. 'ring', 0, group)
  redis.pcall('SREM', base .. 'groups', group)
end

-- So many jobs of the group (one if nothing is said) are in flight no longer; returns how many still are.
local function leave_flight(base, group, jobs)
  local in_flight = redis.call('HINCRBY', base .. 'gactive', group, -(jobs or 1))
  if in_flight <= 0 then
    redis.call('HDEL', base .. 'gactive', group)
    return 0
  end
  return in_flight
end

-- A lane of which nobody knows whether it is in the rota comes into it, if it can be served.
local function ring_again(base, group, in_flight)
  if redis.call('ZCARD', base .. 'g:' .. group .. ':pending') > 0
    and is_open(base, group, in_flight)
    and not redis.call('LPOS', base .. 'ring', group)
  then
    ring_in(base, group)
  end
end
