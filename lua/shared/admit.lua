local occupied = false -- nobody takes jobs out while a script runs: what was seen waiting still waits
local call = redis.call -- looked up once: there may be hundreds of jobs

-- Add a job to `pending`, and wake a worker if that was empty. Return false, without writing, if the job already has a
-- row and is waiting.
local function admit(base, row, pending, id, payload)
  -- Also asks whether pending is what it should be, before anything is written.
  local first = not occupied and call('ZCARD', pending) == 0

  -- The row last: a step that is refused half-way, by a missing permission, leaves no row to be a duplicate of.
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
