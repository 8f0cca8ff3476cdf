-- Return a job's {attempts, group, payload, uncounted claims} and the key of its row. Return nil if there is no such
-- job, or if its attempts are not a valid token. A group that is not a valid id is ignored.
local function job_row(base, id)
  if not is_branded(id) then
    return nil
  end
  local key = base .. 'job:' .. id
  local row = redis.pcall('HMGET', key, 'attempts', 'group', 'payload', 'uncounted')
  if row.err then
    if redis.call('TYPE', key).ok == 'hash' then
      redis.call('HMGET', key, 'state') -- permission denied: raise that error
    end
    return nil
  end
  local attempts = row[1] or ''
  if not row[3] or (attempts ~= '0' and not string.find(attempts, '^%d+$')) or #attempts > 15 then
    return nil
  end
  row[2] = row[2] and is_branded(row[2]) and row[2] or false
  row[4] = row[4] and whole(row[4]) and row[4] or false
  return row, key
end

-- Add to the metric of dropped ids: set members whose job row was missing.
local function count_dropped(base, dropped)
  if dropped > 0 then
    redis.pcall('HINCRBY', base .. 'metrics:dropped', 'count', dropped)
  end
end
