-- include: in_flight

-- Free a lane place that a cancelled or removed job kept while its handler was running. `place` is a member of
-- `stopping`: the job's id, token and group.
local function vacate(base, place)
  if redis.call('ZREM', base .. 'stopping', place) == 1 then
    free_places(base, string.match(place, '%S*$'), 1)
  end
end
