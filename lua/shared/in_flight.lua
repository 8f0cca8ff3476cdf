-- include: lane

-- Subtract `jobs` from a group's in-flight count, and return the result. That is negative if the count was too low.
local function decrement_in_flight(base, group, jobs)
  local in_flight = redis.call('HINCRBY', base .. 'gactive', group, -jobs)
  if in_flight <= 0 then
    redis.call('HDEL', base .. 'gactive', group)
  end
  return in_flight
end

-- Free the places that `jobs` of a group's jobs took in its lane. A caller that has updated the count itself passes the
-- new `in_flight` and the lane's `limit`.
local function free_places(base, group, jobs, in_flight, limit)
  in_flight = in_flight or decrement_in_flight(base, group, jobs)
  local was_full = limit and limit <= in_flight + jobs
  if (not limit or was_full or checks_left > 0) and redis.call('ZCARD', base .. 'g:' .. group .. ':pending') > 0 then
    limit = limit or limit_of(base, group)
    if in_flight < limit then
      ring_offer(base, group, in_flight, limit <= in_flight + jobs and 'absent' or 'listed')
    end
  end
end
