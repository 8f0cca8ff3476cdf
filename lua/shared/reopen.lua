-- include: lane

-- Offer a lane to the ring if it has jobs, after something that may have kept it out has ended. This may search the ring.
local function reopen_lane(base, group, in_flight, is_resuming)
  return redis.call('ZCARD', base .. 'g:' .. group .. ':pending') > 0
    and ring_offer(base, group, in_flight or in_flight_of(base, group), 'unknown', is_resuming)
end
