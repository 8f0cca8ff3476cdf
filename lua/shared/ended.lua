-- Leave a temporary marker for a job that has ended, so that its id stays taken. Return whether it was written.
-- The job has already ended, so a refused write must not fail the call. The id is then free at once.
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
