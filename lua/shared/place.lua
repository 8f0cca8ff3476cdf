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
  -- include: lane
  -- include: lane_counters

  return function(base, group, place, jobs, in_flight, limit)
    local lane = base .. 'g:' .. group .. ':pending'
    if place == 'active' then
      in_flight = in_flight or decrement_in_flight(base, group, jobs)
      if searches_left > 0 and redis.call('ZCARD', lane) == 0 then
        return -- the usual case: the lane is empty, so its limit does not matter
      end
      limit = limit or limit_of(base, group)
      if in_flight < limit and limit <= in_flight + jobs then
        if redis.call('ZCARD', lane) > 0 and is_open(base, group, in_flight) then
          ring_add(base, group)
        end
      elseif searches_left > 0 then
        ring_restore(base, group, in_flight)
      end
    elseif place == 'lane' and redis.call('ZCARD', lane) == 0 then
      ring_remove(base, group)
    end
  end
end

local ring_update_impl

-- Update a group's in-flight count and the ring after `jobs` of its jobs (1 by default) were settled. A lane that drops
-- below its limit, or is missing from the ring, is added to it; an empty lane is removed. Errors are ignored, because
-- the jobs are already settled. A caller that has updated the count itself passes `in_flight` and `limit`.
local function ring_update(base, group, place, jobs, in_flight, limit)
  if group then
    ring_update_impl = ring_update_impl or define_ring_update()
    pcall(ring_update_impl, base, group, place, jobs or 1, in_flight, limit)
  end
end

local function count(base, metric, jobs)
  redis.pcall('HINCRBY', base .. 'metrics:' .. metric, 'count', jobs)
end
