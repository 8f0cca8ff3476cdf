-- include: task_of

-- Record a job's requeue beside the worker's report of its death, so that the health checks can discount that death.
-- The report arrives with a heartbeat, which may be in the next minute. Reports expire after a few minutes.
local function note_requeue(base, row, dead_at)
  local task
  for later = 0, 1 do
    local minute = string.format('%d', math.floor(dead_at / 60000) + later)
    local report = base .. 'journal:jobs:' .. minute
    if redis.call('EXISTS', report) == 1 then
      task = task or string.sub(task_of(row) or '', 1, 200) -- workers shorten names in the same way
      local counts = redis.call('HMGET', report, 'dead ' .. task, 'requeued ' .. task)
      if tonumber(counts[1] or '0') > tonumber(counts[2] or '0') then
        return redis.call('HINCRBY', report, 'requeued ' .. task, 1)
      end
    end
  end
end
