-- Return whether an id is taken by a job or by the marker of one that has ended. A partial row left by another client
-- is neither, and must not become part of a new job. A key of the wrong type is an error, not a duplicate.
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

-- Return whether none of these rows exists, with one command. An error returns false, so that the caller checks each
-- row.
local function none_known(rows)
  return redis.pcall('EXISTS', unpack(rows)) == 0
end
