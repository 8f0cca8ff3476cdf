-- Return whether an id is in use, either by a job or by a completed or cancelled marker. A partial row left by another
-- client does not count, and is deleted so that its fields do not end up in a new job. A key of the wrong type raises
-- an error.
local function is_known(row)
  if redis.call('EXISTS', row) == 0 then
    return false
  end
  local job = redis.call('HMGET', row, 'payload', 'state')
  if job[1] or job[2] == 'completed' or job[2] == 'cancelled' then
    return true
  end
  redis.call('DEL', row)
  return false
end

-- Return true if none of these rows exists, using a single command. Return false on an error, so that the caller checks
-- each row separately.
local function none_known(rows)
  return redis.pcall('EXISTS', unpack(rows)) == 0
end
