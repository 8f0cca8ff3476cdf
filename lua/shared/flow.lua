-- A parent waits for one signal from each child. Only a child's first signal counts, so any signal may be sent again.
--
-- A signal is a policy and a text. The policy is '' for a completed child, whose result is the text. Otherwise the text is
-- the reason, and the policy is 'fp' (fail the parent) or 'id' (ignore the failure). An 'fp' reason that ends in a NUL
-- means that the child is lost: it no longer exists, so it cannot be requeued.
--
-- An 'fp' reason may begin with its origin, the first job that failed: '<id> (task <name>) died: ' or '<id> died: '.
-- Otherwise the origin is the child. Each ancestor passes on the same text, so it does not grow with the flow's depth.

-- include: branded
-- include: claimable
-- include: counter
-- include: death
-- include: publish

-- Return how many children a parent still waits for, or nil if a signal from `child` would not count.
local function children_left_if_awaited(base, id, child, recount)
  local left = children_left(base, id) or 0
  if left <= 0 or redis.call('HEXISTS', base .. 'job:' .. id .. ':unsuccessful', child) == 1 then
    return nil
  end
  if redis.call('HEXISTS', base .. 'job:' .. id .. ':processed', child) == 1 then
    if not recount then
      return nil
    end
    -- EchoMQ has enqueued the flow again, which resets the counter but keeps the old `processed` hash. That hash may
    -- have a time to live, so remove the expiry.
    redis.call('PERSIST', base .. 'job:' .. id .. ':processed')
  end
  return left
end

local failed_parents = {} -- the ids of the parents that this call has dead-lettered

-- Dead-letter a waiting parent because of its child. Return the text to pass on, or nil if it was not waiting.
local function fail_parent(base, id, child, text, now)
  local row, lost = base .. 'job:' .. id, string.byte(text, -1) == 0
  text = lost and string.sub(text, 1, -2) or text
  local origin = string.match(text, '^(JOB%w+) died: ') or string.match(text, '^(JOB%w+) %(task ')
  local passed_on = string.sub(origin and text or child .. ' died: ' .. text, 1, 2000)
  local task, own_error = string.match(text, '^' .. child .. '( %(task .-%)) died: (.*)$')
  text = own_error or text
  local reason = string.sub('its child ' .. child .. (task or '') .. ' died: ' .. text, 1, 2000)
  local state = redis.call('HGET', row, 'state')
  if state == 'awaiting_children' then
    record_death(base, id, reason)
    redis.call('ZADD', base .. 'dead', 0, id)
    redis.call('HSET', row, 'state', 'dead', 'last_error', reason, 'dead_at', digits(now), 'spent', '0')
    failed_parents[#failed_parents + 1] = id
    redis.pcall('ZREM', base .. 'parents', id)
    redis.pcall('HINCRBY', base .. 'metrics:failed', 'count', 1)
    -- No worker settles this job, so the script publishes the event that wakes the callers of `result`.
    publish_event(base, 'failed', id, ',"outcome":"dead","error":"a child died"')
  end
  redis.call('HSET', base .. 'job:' .. id .. ':failed', child, text)
  if lost and state then
    -- The counter stays above zero, so the parent never becomes claimable. The entry in `unsuccessful` prevents the
    -- child from being added again if the flow is resent.
    redis.call('HSET', row, 'abandoned', reason)
    redis.call('HSET', base .. 'job:' .. id .. ':unsuccessful', child, text)
  end
  return state == 'awaiting_children' and passed_on or nil
end

-- Apply a child's signal to a parent in this queue. If that dead-letters the parent, return the text to pass on.
-- `recount` counts the signal even if the child is already in `processed`; pass it only if the child cannot have sent a
-- signal since it was last enqueued.
local function apply_signal(base, id, child, policy, text, now, recount)
  local left = children_left_if_awaited(base, id, child, recount)
  if not left then
    return nil
  end
  if policy == 'fp' then
    return fail_parent(base, id, child, text, now)
  end
  -- Record the signal last. If a missing permission stops the script, the signal then counts when it is resent.
  local parent = left <= 1 and redis.call('HMGET', base .. 'job:' .. id, 'state', 'group') or {}
  if parent[1] == 'awaiting_children' then
    make_claimable(base, is_branded(parent[2] or '') and parent[2], id)
    redis.call('HSET', base .. 'job:' .. id, 'state', 'pending', 'spent', '0')
    redis.pcall('ZREM', base .. 'parents', id)
    wake(base)
  end
  local heard = policy == '' and base .. 'job:' .. id .. ':processed' or base .. 'job:' .. id .. ':unsuccessful'
  redis.call('HSET', heard, child, text)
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

-- One script call dead-letters at most this many parents, so that a deep flow cannot block the server. Any further
-- failure signals are queued in the outbox and applied later.
local failures_left = 500

-- include: signal

-- Send a signal to a parent. If the parent is in this queue, try `apply_signal` directly. If it is in another queue, or
-- that attempt fails, add the signal to the outbox for later delivery.
local function send_signal(base, queue, id, child, policy, text, now, recount)
  local heard, reason = false, nil
  if queue == string.sub(base, 6, -3) and (policy ~= 'fp' or failures_left > 0) then
    heard, reason = pcall(apply_signal, base, id, child, policy, text, now, recount)
  end
  if heard then
    failures_left = failures_left - (reason and 1 or 0)
    return reason
  end
  redis.call('RPUSH', base .. 'flow:outbox', packed_signal(queue, id, child, policy, text))
  wake(base)
  return nil
end

-- Signal the parent of a job, if it has one, and then the ancestors that die as a result. See `signal_for`.
local function signal_ancestors(base, id, outcome, text, now)
  while text do
    local link = redis.call('HMGET', base .. 'job:' .. id, 'parent', 'parent_queue', 'parent_policy', 'untold', 'told')
    local parent, policy = link[1], nil
    if not parent or not is_branded(parent) then
      return
    end
    local other_queue = (link[2] or '') ~= '' and link[2]
    local recount = outcome == 'done' and not other_queue and not link[5]
    if recount then
      redis.pcall('HSET', base .. 'job:' .. id, 'told', '0')
    end
    policy, text = signal_for(id, outcome, link[4] and 'rd' or link[3], text)
    text = send_signal(base, other_queue or string.sub(base, 6, -3), parent, id, policy, text, now, recount)
    id, outcome = parent, 'inherited'
  end
end
