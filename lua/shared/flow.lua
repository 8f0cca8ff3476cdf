-- A parent waits until it has heard of each of its children. Of a child the first word counts, so whatever may not have
-- arrived is said again.

-- include: branded
-- include: join_lane

-- How many children a parent still waits for; nil when `child` is none of them any more.
local function left_with(base, id, child)
  local left = tonumber(redis.call('GET', base .. 'job:' .. id .. ':dependencies') or '0')
  if left <= 0
    or redis.call('HEXISTS', base .. 'job:' .. id .. ':processed', child) == 1
    or redis.call('HEXISTS', base .. 'job:' .. id .. ':unsuccessful', child) == 1
  then
    return nil
  end
  return left
end

-- A parent dies with its child, unless it is not waiting any more. Returns why, if it did.
local function die_with(base, id, child, words, now)
  local why = nil
  if redis.call('HGET', base .. 'job:' .. id, 'state') == 'awaiting_children' then
    why = string.sub('its child ' .. child .. ' died: ' .. words, 1, 2000)
    redis.call('ZADD', base .. 'dead', 0, id)
    redis.call('HSET', base .. 'job:' .. id, 'state', 'dead', 'last_error', why, 'dead_at', digits(now), 'spent', '0')
    redis.pcall('ZREM', base .. 'parents', id)
    redis.pcall('HINCRBY', base .. 'metrics:failed', 'count', 1)
  end
  redis.call('HSET', base .. 'job:' .. id .. ':failed', child, words)
  return why
end

-- A job of a flow can be claimed: in its lane, if it has one.
local function wait_to_run(base, group, id)
  if branded(group) then
    join_lane(base, group, id)
  else
    redis.call('ZADD', base .. 'pending', 0, id)
  end
end

-- A parent of this queue hears what a child came to: `policy` is '' where it is done; where it died, 'fp' lets the parent
-- die, too, and 'id' lets it go on without. Who waits for nobody any more can be claimed. Returns why the parent died, if
-- it did.
local function hear(base, id, child, policy, words, now)
  local left = left_with(base, id, child)
  if not left then
    return nil
  end
  if policy == 'fp' then
    return die_with(base, id, child, words, now)
  end
  -- Refused half-way, by a missing permission, it is not heard, and will be said again.
  local parent = left <= 1 and redis.call('HMGET', base .. 'job:' .. id, 'state', 'group') or {}
  if parent[1] == 'awaiting_children' then
    wait_to_run(base, parent[2] or '', id)
    redis.call('HSET', base .. 'job:' .. id, 'state', 'pending', 'spent', '0')
    redis.pcall('ZREM', base .. 'parents', id)
    wake(base)
  end
  local heard = policy == '' and base .. 'job:' .. id .. ':processed' or base .. 'job:' .. id .. ':unsuccessful'
  redis.call('HSET', heard, child, words)
  local counted = redis.pcall('DECR', base .. 'job:' .. id .. ':dependencies')
  if type(counted) == 'table' then
    redis.call('HDEL', heard, child)
    error(counted)
  end
  return nil
end

-- One script call fails at most this many parents, so that a deep flow cannot block the server. The failure then
-- continues through the outbox.
local failures_left = 500

-- Tell a parent: one of this queue hears at once; one of another, or one that cannot be told just now, by way of the outbox.
-- The rest as for `hear`.
local function tell(base, queue, id, child, policy, words, now)
  local heard, why = false, nil
  if queue == string.sub(base, 6, -3) and (policy ~= 'fp' or failures_left > 0) then
    heard, why = pcall(hear, base, id, child, policy, words, now)
  end
  if heard then
    failures_left = failures_left - (why and 1 or 0)
    return why
  end
  local signal = queue .. '\0' .. id .. '\0' .. child .. '\0'
  signal = policy == '' and signal or '\0fail\0' .. signal .. policy .. '\0'
  redis.call('RPUSH', base .. 'flow:outbox', signal .. words)
  wake(base)
  return nil
end

-- Tell the parent of a job, if it has one, what the job came to: 'done', 'died' or 'removed'. A parent that dies of it may
-- have a parent, too.
local function tell_parent(base, id, what, words, now)
  while words do
    local link = redis.call('HMGET', base .. 'job:' .. id, 'parent', 'parent_queue', 'parent_policy', 'untold')
    local parent, policy = link[1], ''
    if not parent or not branded(parent) then
      return
    end
    if what ~= 'done' then
      policy = (what == 'removed' or link[3] == 'id') and 'id' or 'fp'
      words = link[4] and '' or words
    end
    local queue = (link[2] or '') ~= '' and link[2] or string.sub(base, 6, -3)
    words = tell(base, queue, parent, id, policy, words, now)
    id, what = parent, 'died'
  end
end
