-- Hold a batch back until it is full, or until its first job has waited long enough. The field `filling` of `meta` has
-- the time at which the batch is due and its size, as in "1700000000000 100". All workers go by that time.

-- Return the number of jobs that a claim could take, or `most` if there is no point in waiting for more.
local function count_waiting(most)
  local count, has_limits = redis.call('ZCARD', pending), redis.call('EXISTS', base .. 'glimit') == 1
  for _, group in ipairs(count < most and redis.call('LRANGE', ring, 0, most - count - 1) or {}) do
    local depth = redis.call('ZCARD', base .. 'g:' .. group .. ':pending')
    -- A lane that is deeper than its limit needs several batches, and its last job would wait once for each of them.
    local limit = has_limits and tonumber(redis.call('HGET', base .. 'glimit', group) or '')
    if limit and depth > limit then
      return most
    end
    count = count + depth
  end
  return count
end

local function set_due_time(due)
  local filling = digits(due) .. ' ' .. digits(batch)
  if filling ~= settings.filling then
    redis.call('HSET', base .. 'meta', 'filling', filling)
  end
end

local waiting = count_waiting(batch)
local due = math.min(tonumber(string.match(settings.filling or '', '^%d+') or '') or math.huge, now + fill)
if waiting == 0 then
  -- The next job starts the time again, unless a limit or a rate is keeping jobs out of sight, which have waited already.
  if settings.filling and redis.call('EXISTS', base .. 'groups') == 0 then
    redis.call('HDEL', base .. 'meta', 'filling')
  end
elseif waiting < batch and now < due then
  set_due_time(due)
  return { due - now }
end

-- Start the next batch's time now, because no worker may be free to notice its first job. If a rate or `bytes` has cut
-- the claim short, the jobs that it has left are due already. Below 100 jobs, the caller makes no further call either.
after_claim = function(count)
  set_due_time(count < math.min(waiting, batch, 100) and now or now + fill)
end
