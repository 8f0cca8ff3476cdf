-- The ring is the round-robin list of lanes to claim from. A group is in it, once, while its lane has jobs, is not paused
-- and is below its limit. The `groups` set separately lists all lanes with jobs, so that a lane can be found even if
-- another client removed it from the ring.

-- include: wake
-- include: search_budget

-- Return a lane's concurrency limit. A missing or non-numeric value means no limit.
local function limit_of(base, group)
  return tonumber(redis.call('HGET', base .. 'glimit', group) or '') or math.huge
end

local function in_flight_of(base, group)
  return tonumber(redis.call('HGET', base .. 'gactive', group) or '') or 0
end

-- Return whether a lane with `in_flight` active jobs may be served. `is_resuming` disregards a pause.
local function is_open(base, group, in_flight, is_resuming)
  return (is_resuming or redis.call('SISMEMBER', base .. 'paused', group) == 0) and in_flight < limit_of(base, group)
end

-- Search the ring for a lane. Start at the tail, because a lane that has just joined or been served is near it.
local function ring_has(base, group)
  local position = redis.call('LPOS', base .. 'ring', group, 'RANK', -1)
  search_budget = search_budget - (redis.call('LLEN', base .. 'ring') - (position or 0))
  return position and true
end

local checks_left = 4 -- how many more lanes this call checks that should be in the ring; see `ring_offer`

-- Decide whether a lane joins the ring, and return true if it did. The lane must have jobs, or be about to get one.
-- To save a search, the caller says what it knows about the lane's `membership`:
--   'absent'   The lane was empty or at its limit, so it is not in the ring.
--   'unknown'  The lane was resting or blocked. Other clients put such lanes in the ring, so only a search can tell.
--   'listed'   Nothing held the lane back, so it is in the ring unless another client has lost it. That is checked only
--              if the ring is short, and only until the call finds one lane that is present.
local function ring_offer(base, group, in_flight, membership, is_resuming)
  if membership == 'listed' then
    checks_left = checks_left - 1
    if checks_left < 0 or not is_open(base, group, in_flight) then
      return false
    end
    local is_there = redis.call('LLEN', base .. 'ring') > SHORT_RING or ring_has(base, group)
    checks_left = is_there and 0 or math.huge
    if is_there then
      return false
    end
  elseif not is_open(base, group, in_flight, is_resuming) or (membership == 'unknown' and ring_has(base, group)) then
    return false
  end
  -- emq needs one wake token in total, and EchoMQ needs one per lane. The LLEN comes first so that a key of the wrong
  -- type fails before any write.
  local tokens = redis.call('LLEN', base .. 'wake')
  redis.call('RPUSH', base .. 'ring', group)
  if tokens < 64 then
    redis.call('LPUSH', base .. 'wake', '1')
  end
  wake(base)
  return true
end
