local occupied = false -- whether `pending` is known to have jobs; no client can remove them during the script
local call = redis.call -- cached for speed, because one script call may add hundreds of jobs

-- Add a job to `pending`, and wake a worker if that was empty. Return false, without writing, if the job already has a
-- row and is waiting.
local function admit(base, row, pending, id, payload)
  -- ZCARD also fails on a wrong type before any write.
  local first = not occupied and call('ZCARD', pending) == 0

  -- Write the row last. If a missing permission stops the script, a resent job is then not mistaken for a duplicate.
  if call('ZADD', pending, '0', id) == 0 and is_known(row) then
    return false
  end
  call('HSET', row, 'state', 'pending', 'attempts', '0', 'payload', payload)
  occupied = true
  if first then
    wake(base)
  end
  return true
end
