-- Write a temporary marker for a job that has ended, so that its id cannot be enqueued again. Return whether it was
-- written. Errors are ignored, because the job has already ended; without the marker, the id can be reused immediately.
local function note_end(row, state, remember)
  if remember == '0' then
    return false
  end
  redis.pcall('HSET', row, 'state', state)
  if redis.pcall('PEXPIRE', row, remember) == 1 then
    return true
  end
  redis.pcall('DEL', row)
  return false
end
