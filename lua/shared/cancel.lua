-- Cancels the descendants of a job.

-- include: branded
-- include: wake
-- include: signal
-- include: withdraw
-- include: publish

-- One script call visits at most this many descendants, or fewer if it spends its `search_budget`. The remainder are
-- deferred to `flow:cancels`.
local visits_left = 100

-- Cancel one child of `parent`. Return whether its own children must be cancelled too.
local function cancel_child(base, parent, id, remember)
  local job = read_job(base, id)
  if not job.state then
    -- The child may not have been enqueued yet. A `cancelled` marker prevents it from being added later.
    note_end(base .. 'job:' .. id, 'cancelled', remember)
  end
  if not job.live then
    return job.state ~= 'completed'
  end
  if job.parent ~= parent then
    return false
  end
  if job.state == 'dead' then
    redis.call('HSET', base .. 'job:' .. id, 'abandoned', 'its flow was cancelled')
  elseif not job.locked then
    withdraw(base, id, job, remember)
    publish_event(base, 'cancelled', id)
  end
  return true
end

-- Leave the cancellation of `id` to a later call. If `parent` is `id`, only its children remain to be cancelled.
-- `queue` is that job's queue, or '' for this one.
local function cancel_later(base, queue, parent, id, remember)
  queue = queue == '' and string.sub(base, 6, -3) or queue
  redis.call('RPUSH', base .. 'flow:cancels', packed_signal(queue, parent, id, '', remember))
  wake(base)
end

local function cancel_descendants(base, root, remember)
  local todo = { root }
  while #todo > 0 do
    local id = table.remove(todo)
    local children = base .. 'job:' .. id .. ':children'
    local sample = visits_left > 0 and redis.call('HRANDFIELD', children, visits_left, 'WITHVALUES') or {}
    visits_left = visits_left - #sample / 2
    for i = 1, #sample, 2 do
      local child, queue = sample[i], string.sub(sample[i + 1], 4)
      if queue ~= '' or search_budget <= 0 then
        cancel_later(base, queue, id, child, remember)
      elseif is_branded(child) and cancel_child(base, id, child, remember) then
        todo[#todo + 1] = child
      end
      redis.call('HDEL', children, child)
    end
    if redis.call('EXISTS', children) == 1 then
      cancel_later(base, '', id, id, remember)
    end
  end
end
