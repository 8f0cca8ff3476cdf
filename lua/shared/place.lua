-- include: search_budget

-- Return which set holds a job that is being settled: 'active' normally, or 'lane' or 'pending' if its lease expired
-- and it was requeued. Return nil if it is in none of these, which means that the caller no longer holds the job.
local function place_of(base, id, group)
  if redis.call('ZSCORE', base .. 'active', id) then
    return 'active'
  end
  if group and redis.call('ZSCORE', base .. 'g:' .. group .. ':pending', id) then
    return 'lane'
  end
  if redis.call('ZSCORE', base .. 'pending', id) then
    return 'pending'
  end
  return nil
end

-- Remove a settled job from its old set. Call this after writing its new state, so that a missing permission cannot
-- leave the job in no set.
local function take_out(base, id, group, place)
  local from = base .. 'active'
  if place == 'lane' then
    from = base .. 'g:' .. group .. ':pending'
  elseif place == 'pending' then
    from = base .. 'pending'
  end
  redis.call('ZREM', from, id)
end

-- Build the implementation of `ring_update`. The server redefines a script's functions on every call, which takes time,
-- so the lane functions are defined only when a job has a group.
local function define_ring_update()
  -- include: in_flight
  -- include: emptied

  return { active = free_places, lane = drop_lane_if_empty }
end

local ring_update_by_place

-- Update a group's in-flight count and the ring after `jobs` of its jobs (1 by default) have left `place`. Errors are
-- ignored, because the jobs are already settled. The last two arguments are those of `free_places`.
local function ring_update(base, group, place, jobs, in_flight, limit)
  if group and (place == 'active' or place == 'lane') then
    ring_update_by_place = ring_update_by_place or define_ring_update()
    pcall(ring_update_by_place[place], base, group, jobs or 1, in_flight, limit)
  end
end

local function count(base, metric, jobs)
  redis.pcall('HINCRBY', base .. 'metrics:' .. metric, 'count', jobs)
end
