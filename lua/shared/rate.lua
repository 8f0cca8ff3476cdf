-- Return a limiter for `rate`, a string of the form '<jobs> <period in ms>'. The limiter's `room` is the number of
-- claims allowed now. Claims are counted in buckets that each cover a fiftieth of the period. A bucket expires one
-- period after it ends, so the limit holds in every sliding window of that length.
local function limiter_for(key, rate)
  local jobs, period = string.match(rate, '^(%d+) (%d+)$')
  if not jobs then
    return nil -- ignore a rate in an unknown format, written by another client
  end
  local limiter, expiries, counts = { room = tonumber(jobs) }, {}, {}
  for expiry, count in string.gmatch(redis.call('GET', key) or '', '(%d+) (%d+)') do
    if tonumber(expiry) > now then
      expiries[#expiries + 1], counts[#counts + 1] = tonumber(expiry), tonumber(count)
      limiter.room = limiter.room - tonumber(count)
    end
  end
  limiter.free_at = expiries[1]

  -- Count the claimed jobs against the limit. Store each job's token and bucket in its row under `field`, so that
  -- release.lua can refund the claim.
  function limiter.record_claims(claimed, field)
    local count = #claimed
    local step = math.ceil(period / 50)
    local expiry, buckets = (math.floor(now / step) + 1) * step + period, {}
    if expiries[#expiries] ~= expiry then
      expiries[#expiries + 1], counts[#counts + 1] = expiry, 0
    end
    counts[#counts] = counts[#counts] + count
    for i = 1, #expiries do
      buckets[i] = digits(expiries[i]) .. ' ' .. digits(counts[i])
    end
    limiter.room, limiter.free_at = limiter.room - count, expiries[1]
    redis.pcall('SET', key, table.concat(buckets, ' '), 'PX', digits(expiry - now))
    for i = 1, count do
      local id, token = claimed[i][1], claimed[i][3]
      redis.pcall('HSET', base .. 'job:' .. id, field, token .. ' ' .. digits(expiry))
    end
  end
  return limiter
end

-- A lane that has reached its rate limit moves from the ring to `resting`, until the limit allows another claim.
local lane_rates = { rested = false }

-- Move lanes from `resting` back to the ring once their rate limit allows a claim. A lane that is paused, empty or at
-- its concurrency limit only leaves `resting`; it re-enters the ring when that condition ends.
function lane_rates.resume_due()
  local groups = redis.call('ZRANGEBYSCORE', base .. 'resting', '-inf', digits(now), 'LIMIT', 0, 100)
  if #groups > 0 then
    -- include: reopen
    for i = 1, #groups do
      if search_budget > 0 then
        reopen_lane(base, groups[i])
        redis.call('ZREM', base .. 'resting', groups[i])
      end
    end
  end
end

-- Return the server time at which the first resting lane may be served, or nil if there is none. A lane whose jobs were
-- removed, or that was paused, leaves `resting` here, because a worker that runs until the queue is empty would wait
-- for it. Its rate limit still applies when it returns to the ring.
function lane_rates.next_resume()
  for _ = 1, 100 do
    local group, free_at = unpack(redis.call('ZRANGE', base .. 'resting', 0, 0, 'WITHSCORES'))
    if not group then
      return nil
    end
    if redis.call('EXISTS', base .. 'g:' .. group .. ':pending') == 1
      and redis.call('SISMEMBER', base .. 'paused', group) == 0
    then
      return tonumber(free_at)
    end
    redis.call('ZREM', base .. 'resting', group)
  end
  return now
end

-- Reduce each lane's `room` to what its rate limit allows.
function lane_rates.apply_limits(lanes, groups)
  local rates = redis.call('HMGET', base .. 'grate', unpack(groups))
  for i = 1, #lanes do
    local lane, group = lanes[i], groups[i]
    lane.limiter = lane.room > 0 and rates[i] and limiter_for(base .. 'taken:' .. group, rates[i])
    lane.places, lane.room = lane.room, lane.limiter and math.min(lane.room, lane.limiter.room) or lane.room
  end
end

-- Count a lane's claims against its rate limit. If that exhausts the limit and the lane has more jobs, add it to
-- `resting`. A lane that was just served stays in a long ring instead: its limit may allow another claim by its next
-- turn, and returning from `resting` would cost a search.
function lane_rates.charge(lane, has_more)
  if #lane.jobs > 0 then
    lane.limiter.record_claims(lane.jobs, 'lane_permit')
  end
  if lane.limiter.room > 0 or not has_more then
    return
  elseif #lane.jobs > 0 and redis.call('LLEN', ring) > SHORT_RING then
    lane.room = lane.places
  else
    local is_new = redis.call('ZADD', base .. 'resting', digits(lane.limiter.free_at), lane.group) == 1
    lane_rates.rested = lane_rates.rested or (is_new and #lane.jobs > 0)
  end
end
