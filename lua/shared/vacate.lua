-- Free a lane place that a cancelled or removed job kept while its handler was running. `place` is a member of
-- `stopping`: the job's id, token and group. A script must first include lane.lua and lane_counters.lua.
local function vacate(base, place)
  if redis.call('ZREM', base .. 'stopping', place) == 1 then
    local group = string.match(place, '%S*$')
    ring_add_if_missing(base, group, decrement_in_flight(base, group))
  end
end
