-- include: lane

-- Add a job to its lane. A caller that has already read the lane's `depth` passes it. For a job that is leaving
-- `active`, pass the number that stay `in_flight`.
-- The ring is updated first, so that a missing permission cannot leave a lane that is never served.
local function join_lane(base, group, id, depth, in_flight)
  local lane = base .. 'g:' .. group .. ':pending'
  local was_empty = (depth or redis.call('ZCARD', lane)) == 0
  if was_empty then
    ring_offer(base, group, in_flight or in_flight_of(base, group), 'absent')
  elseif in_flight and in_flight == limit_of(base, group) - 1 then
    ring_offer(base, group, in_flight, 'absent')
  elseif checks_left > 0 then
    ring_offer(base, group, in_flight or in_flight_of(base, group), 'listed')
  end
  redis.call('ZADD', lane, 0, id)
  if was_empty then
    redis.pcall('SADD', base .. 'groups', group)
  end
end
