-- A group is in the ring exactly while its lane has jobs, is not paused and is below its limit. The ring can be long, so
-- scripts that know what they changed do not search it. `groups` separately lists the lanes with jobs, so that one that
-- another client removed from the ring can be found.

-- include: wake

-- Return a lane's concurrency limit. A missing or non-numeric value means no limit.
local function limit_of(base, group)
  return tonumber(redis.call('HGET', base .. 'glimit', group) or '') or math.huge
end

-- Return whether a lane with `in_flight` active jobs may be served.
local function is_open(base, group, in_flight)
  if redis.call('SISMEMBER', base .. 'paused', group) == 1 then
    return false
  end
  return in_flight < limit_of(base, group)
end

local function in_flight_of(base, group)
  return tonumber(redis.call('HGET', base .. 'gactive', group) or '') or 0
end

-- Append a lane to the ring. Wake one emq worker, and one EchoMQ consumer for each lane. The LLEN comes first so that a
-- wrong type fails before any write.
local function ring_add(base, group)
  local tokens = redis.call('LLEN', base .. 'wake')
  redis.call('RPUSH', base .. 'ring', group)
  if tokens < 64 then
    redis.call('LPUSH', base .. 'wake', '1')
  end
  wake(base)
end

local searches_left = 4 -- ring searches that this call may still make; 0 once a lane has been found in the ring

-- Restores a lane that has work but is missing from the ring, for example after another client removed it.
-- LPOS is linear, so a call checks only a few lanes, and none in a ring of more than 200. After finding a missing lane,
-- it checks every lane.
local function ring_restore(base, group, in_flight)
  searches_left = searches_left - 1
  if searches_left < 0 or not is_open(base, group, in_flight) then
    return
  end
  local is_there = redis.call('LLEN', base .. 'ring') > 200 or redis.call('LPOS', base .. 'ring', group)
  searches_left = is_there and 0 or math.huge
  if not is_there then
    ring_add(base, group)
  end
end

-- Put a lane in the ring, if it may be served, because it is receiving a job. `was_out` means that the lane is known to
-- be absent from the ring, because it was empty or at its limit.
local function ring_add_for_job(base, group, in_flight, was_out)
  if not was_out then
    ring_restore(base, group, in_flight)
    return
  end
  redis.pcall('SADD', base .. 'groups', group)
  if is_open(base, group, in_flight) then
    ring_add(base, group)
  end
end
