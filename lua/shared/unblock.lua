-- Return an ordered lane to the ring if it was waiting for `id`, which has left the schedule or the group.
local function unblock_lane(base, group, id)
  if group and redis.pcall('HGET', base .. 'gordered', group) == id then
    -- include: lane
    -- include: lane_counters
    ring_add_if_missing(base, group, in_flight_of(base, group))
    redis.call('HSET', base .. 'gordered', group, '')
  end
end
