-- The ring is the round-robin list of lanes to claim from. A group is in it while its lane has jobs, is not paused and
-- is below its limit. Searching a long ring is slow, so scripts infer membership from their own changes where they can.
-- The `groups` set separately lists all lanes with jobs, so that a lane can be found even if another client removed it
-- from the ring.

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

-- Append a lane to the ring, and wake workers. emq needs one wake token in total, and EchoMQ needs one per lane. The
-- LLEN comes first so that a key of the wrong type fails before any write.
local function ring_add(base, group)
  local tokens = redis.call('LLEN', base .. 'wake')
  redis.call('RPUSH', base .. 'ring', group)
  if tokens < 64 then
    redis.call('LPUSH', base .. 'wake', '1')
  end
  wake(base)
end

local searches_left = 4 -- ring searches that this call may still make; 0 once a lane has been found in the ring

-- Put back a lane that has jobs but is missing from the ring, for example because another client removed it. LPOS takes
-- linear time, so one script call checks only a few lanes, and none if the ring has more than 200 entries. Once a
-- missing lane is found, the call keeps checking until it finds a lane that is present.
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

-- Call this when adding a job to a lane: it puts the lane in the ring, unless the lane is paused or at its limit.
-- `was_out` means that the lane is known to be absent from the ring, because it was empty or at its limit.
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
