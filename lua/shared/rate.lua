-- Return the limiter for a rate, 'jobs ms'. Its `room` is how many claims it allows now. Claims are counted in buckets
-- of a fiftieth of the period. A bucket expires with its last claim, so the limit holds for every period, wherever it
-- starts.
local function gate_of(key, rate)
  local jobs, period = string.match(rate, '^(%d+) (%d+)$')
  if not jobs then
    return nil -- another client's format
  end
  local gate, tills, counts = { room = tonumber(jobs) }, {}, {}
  for till, count in string.gmatch(redis.call('GET', key) or '', '(%d+) (%d+)') do
    if tonumber(till) > now then
      tills[#tills + 1], counts[#counts + 1] = tonumber(till), tonumber(count)
      gate.room = gate.room - tonumber(count)
    end
  end
  gate.free_at = tills[1]

  -- Count jobs that were handed out. Each row notes its token and bucket in `field`, so that a release can refund it.
  function gate.pass(passed, field)
    local count = #passed
    local step = math.ceil(period / 50)
    local till, noted = (math.floor(now / step) + 1) * step + period, {}
    if tills[#tills] ~= till then
      tills[#tills + 1], counts[#counts + 1] = till, 0
    end
    counts[#counts] = counts[#counts] + count
    for at = 1, #tills do
      noted[at] = digits(tills[at]) .. ' ' .. digits(counts[at])
    end
    gate.room, gate.free_at = gate.room - count, tills[1]
    redis.pcall('SET', key, table.concat(noted, ' '), 'PX', digits(till - now))
    for at = 1, count do
      local id, token = passed[at][1], passed[at][3]
      redis.pcall('HSET', base .. 'job:' .. id, field, token .. ' ' .. digits(till))
    end
  end
  return gate
end

-- A lane that has reached its rate limit moves from the ring to `resting`, until the limit allows another claim.
local lane_rates = { rested = false }

-- Return lanes to the ring whose wait is over. A lane that is paused, full or empty returns when that changes.
function lane_rates.end_rests()
  local groups = redis.call('ZRANGEBYSCORE', base .. 'resting', '-inf', digits(now), 'LIMIT', 0, 100)
  for at = 1, #groups do
    local group = groups[at]
    local limit = tonumber(redis.call('HGET', base .. 'glimit', group) or '') or math.huge
    if redis.call('ZCARD', base .. 'g:' .. group .. ':pending') > 0
      and redis.call('SISMEMBER', base .. 'paused', group) == 0
      and (tonumber(redis.call('HGET', base .. 'gactive', group) or '') or 0) < limit
      and not redis.call('LPOS', ring, group)
    then
      redis.call('RPUSH', ring, group)
    end
    redis.call('ZREM', base .. 'resting', group)
  end
end

-- Reduce each lane's `room` to what its rate limit allows.
function lane_rates.narrow(lanes, groups)
  local rates = redis.call('HMGET', base .. 'grate', unpack(groups))
  for at = 1, #lanes do
    local lane, group = lanes[at], groups[at]
    lane.gate = lane.room > 0 and rates[at] and gate_of(base .. 'taken:' .. group, rates[at])
    lane.room = lane.gate and math.min(lane.room, lane.gate.room) or lane.room
  end
end

-- Count a lane's claims against its rate limit. If that exhausts the limit and the lane has more jobs, add it to
-- `resting`.
function lane_rates.keep(lane, has_more)
  if #lane.jobs > 0 then
    lane.gate.pass(lane.jobs, 'lane_permit')
  end
  if lane.gate.room <= 0 and has_more then
    local is_new = redis.call('ZADD', base .. 'resting', digits(lane.gate.free_at), lane.group) == 1
    lane_rates.rested = lane_rates.rested or (is_new and #lane.jobs > 0)
  end
end
