local SAMPLE_LANES, MAX_BLOCKERS = 500, 100

local blocking = {} -- the scheduled jobs that block an ordered lane, each with the number of jobs behind it
local due_groups = {} -- the groups that were counted, and whose lanes have due jobs

-- Return whether a queue's own rate limit holds its jobs back. A short period is seldom quite full at one instant.
local function is_used_up(rate)
  local jobs, period = string.match(rate or '', '^(%d+) (%d+)$')
  local used = 0
  for expiry, count in string.gmatch(jobs and redis.call('GET', base .. 'taken') or '', '(%d+) (%d+)') do
    used = used + (tonumber(expiry) > now and tonumber(count) or 0)
  end
  return jobs and used >= jobs * (tonumber(period) <= 10000 and 0.8 or 1)
end

-- Return the number of jobs in these lanes that are due, and the number that a rate holds back.
local function count_lanes(groups)
  local due, rated = 0, 0
  if #groups > 0 then
    local paused = redis.call('SMISMEMBER', base .. 'paused', unpack(groups))
    local resting = redis.call('ZMSCORE', base .. 'resting', unpack(groups))
    local blockers = redis.call('HMGET', base .. 'gordered', unpack(groups))
    for i, group in ipairs(groups) do
      local depth = paused[i] == 0 and redis.call('ZCARD', base .. 'g:' .. group .. ':pending') or 0
      if depth > 0 and blockers[i] and redis.call('ZSCORE', base .. 'schedule', blockers[i]) then
        blocking[#blocking + 1] = #blocking < MAX_BLOCKERS and { blockers[i], depth } or nil
      elseif resting[i] and tonumber(resting[i]) > now - 1000 then
        rated = rated + depth
      elseif depth > 0 then
        due, due_groups[#due_groups + 1] = due + depth, group
      end
    end
  end
  return due, rated
end

-- Return the number of due jobs, which only need a worker's attention, and the number that a rate holds back. Jobs that
-- are paused, behind a retry in an ordered lane, or in a batch that is still filling, are neither. Beyond SAMPLE_LANES,
-- the numbers are estimates. SSCAN picks much the same lanes each time, so that two estimates can be compared.
local function count_backlog()
  local meta = redis.call('HMGET', base .. 'meta', 'paused', 'rate', 'filling')
  if meta[1] then
    return 0, 0
  end
  local sample = redis.call('SSCAN', base .. 'groups', 0, 'COUNT', SAMPLE_LANES)[2]
  local scale = redis.call('SCARD', base .. 'groups') / math.max(1, #sample)
  local due, rated = count_lanes(sample)
  local ring, unlisted = redis.call('LRANGE', base .. 'ring', 0, SAMPLE_LANES - 1), {}
  for i, is_listed in ipairs(#ring > 0 and redis.call('SMISMEMBER', base .. 'groups', unpack(ring)) or {}) do
    unlisted[#unlisted + 1] = is_listed == 0 and ring[i] or nil -- EchoMQ's producers do not write `groups`
  end
  due = math.ceil(due * scale) + count_lanes(unlisted) + redis.call('ZCARD', base .. 'pending')
  rated = math.ceil(rated * scale)
  if is_used_up(meta[2]) then
    return 0, due + rated
  end
  local filled_at, batch = string.match(meta[3] or '', '^(%d+) (%d+)$')
  if batch and now < tonumber(filled_at) and due < tonumber(batch) then
    return 0, rated
  end
  return due, rated
end

local function count_finished()
  local completed = redis.call('HGET', base .. 'metrics:completed', 'count')
  return tonumber(completed or '0') + tonumber(redis.call('HGET', base .. 'metrics:failed', 'count') or '0')
end
