-- A parent waits for one signal from each child. Only a child's first signal counts, so any signal may be sent again.
--
-- A signal is a policy and a text. The policy is '' for a completed child, whose result is the text. Otherwise the text is
-- the reason, and the policy is 'fp' (fail the parent) or 'id' (ignore the failure). An 'fp' reason that ends in a NUL
-- means that the child is lost: it no longer exists, so it cannot be requeued.

-- include: branded
-- include: join_lane
-- include: counter

-- Return how many children a parent still waits for, or nil if a signal from `child` would not count.
local function left_with(base, id, child, recount)
  local left = children_left(base, id) or 0
  if left <= 0 or redis.call('HEXISTS', base .. 'job:' .. id .. ':unsuccessful', child) == 1 then
    return nil
  end
  if redis.call('HEXISTS', base .. 'job:' .. id .. ':processed', child) == 1 then
    if not recount then
      return nil
    end
    -- EchoMQ added the flow again. It reset the counter and kept this record, which may be expiring.
    redis.call('PERSIST', base .. 'job:' .. id .. ':processed')
  end
  return left
end

-- Dead-letter a waiting parent because of its child. Return the parent's reason, or nil if it was not waiting.
local function die_with(base, id, child, words, now)
  local row, lost = base .. 'job:' .. id, string.byte(words, -1) == 0
  words = lost and string.sub(words, 1, -2) or words
  local why = string.sub('its child ' .. child .. ' died: ' .. words, 1, 2000)
  local state = redis.call('HGET', row, 'state')
  if state == 'awaiting_children' then
    redis.call('ZADD', base .. 'dead', 0, id)
    redis.call('HSET', row, 'state', 'dead', 'last_error', why, 'dead_at', digits(now), 'spent', '0')
    redis.pcall('ZREM', base .. 'parents', id)
    redis.pcall('HINCRBY', base .. 'metrics:failed', 'count', 1)
  end
  redis.call('HSET', base .. 'job:' .. id .. ':failed', child, words)
  if lost and state then
    -- The counter stays above zero, so nothing releases the parent. The record keeps a re-sent flow from adding the child.
    redis.call('HSET', row, 'abandoned', why)
    redis.call('HSET', base .. 'job:' .. id .. ':unsuccessful', child, words)
  end
  return state == 'awaiting_children' and why or nil
end

-- Make a job of a flow claimable, in its lane if it has one.
local function wait_to_run(base, group, id)
  if branded(group) then
    join_lane(base, group, id)
  else
    redis.call('ZADD', base .. 'pending', 0, id)
  end
end

-- Apply a signal to a parent in this queue. Return the parent's reason if it died. `recount` is true if this is certainly
-- the first signal from the child's present row.
local function hear(base, id, child, policy, words, now, recount)
  local left = left_with(base, id, child, recount)
  if not left then
    return nil
  end
  if policy == 'fp' then
    return die_with(base, id, child, words, now)
  end
  -- The record comes last: if a missing permission stops the step, the signal counts when it is sent again.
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
  if policy == '' then -- a dead child stays listed, because it may have children to cancel, or be requeued
    redis.pcall('HDEL', base .. 'job:' .. id .. ':children', child)
  end
  return nil
end

-- One script call fails at most this many parents, so that a deep flow cannot block the server. The failure then
-- continues through the outbox.
local failures_left = 500

-- include: signal

-- Signal a parent: directly if it is in this queue and that succeeds, or else through the outbox. See `hear`.
local function tell(base, queue, id, child, policy, words, now, recount)
  local heard, why = false, nil
  if queue == string.sub(base, 6, -3) and (policy ~= 'fp' or failures_left > 0) then
    heard, why = pcall(hear, base, id, child, policy, words, now, recount)
  end
  if heard then
    failures_left = failures_left - (why and 1 or 0)
    return why
  end
  redis.call('RPUSH', base .. 'flow:outbox', packed_signal(queue, id, child, policy, words))
  wake(base)
  return nil
end

-- Signal the parent of a job, if it has one, and then the ancestors that die as a result. See `signal_for`.
local function tell_parent(base, id, outcome, words, now)
  while words do
    local link = redis.call('HMGET', base .. 'job:' .. id, 'parent', 'parent_queue', 'parent_policy', 'untold', 'told')
    local parent, policy = link[1], nil
    if not parent or not branded(parent) then
      return
    end
    local elsewhere = (link[2] or '') ~= '' and link[2]
    local recount = outcome == 'done' and not elsewhere and not link[5]
    if recount then
      redis.pcall('HSET', base .. 'job:' .. id, 'told', '0')
    end
    policy, words = signal_for(outcome, link[4] and 'rd' or link[3], words)
    words = tell(base, elsewhere or string.sub(base, 6, -3), parent, id, policy, words, now, recount)
    id, outcome = parent, 'died'
  end
end
