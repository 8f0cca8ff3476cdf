-- Write a temporary marker for a job that has ended, so that its id cannot be enqueued again. Return whether it was
-- written. Errors are ignored, because the job has already ended; without the marker, the id can be reused immediately.
-- `task` is the name of the job's task, if it has one; see find_job.lua.
local function note_end(row, state, remember, task)
  if remember == '0' then
    return false
  end
  if task and task ~= '' then
    redis.pcall('HSET', row, 'state', state, 'task', task)
  else
    redis.pcall('HSET', row, 'state', state)
  end
  if redis.pcall('PEXPIRE', row, remember) == 1 then
    return true
  end
  redis.pcall('DEL', row)
  return false
end
