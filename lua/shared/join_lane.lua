-- include: lane

-- Add a job to its lane. The ring is updated first, so that a missing permission cannot leave an unserved lane.
local function join_lane(base, group, id)
  local lane = base .. 'g:' .. group .. ':pending'
  local was_empty = redis.call('ZCARD', lane) == 0
  if was_empty or searches_left > 0 then
    ring_add_for_job(base, group, in_flight_of(base, group), was_empty)
  end
  redis.call('ZADD', lane, 0, id)
end
