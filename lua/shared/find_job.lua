-- include: task_of

-- Return the id, row, state and group of the job that `id` stands for. That is another job if debouncing has passed
-- the payload on. Return nil if the job must be reported as absent: it has no row, its marker only lingers (see
-- complete.lua), or it is known to call a task other than `task`. If `task` is '', the job may call any task.
local function find_job(base, id, task)
  local row = base .. 'job:' .. id
  local job = redis.call('HMGET', row, 'state', 'group', 'linger', 'folded_into')
  if job[4] then
    id = job[4]
    row = base .. 'job:' .. id
    job = redis.call('HMGET', row, 'state', 'group', 'linger')
  end
  local linger = tonumber(job[3] or '')
  if not job[1] or (linger and redis.call('PTTL', row) <= linger) then
    return nil
  end
  if task ~= '' and (task_of(row) or task) ~= task then
    return nil
  end
  return id, row, job[1], job[2]
end
