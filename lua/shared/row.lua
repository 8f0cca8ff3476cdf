-- Return a job's attempts, group, payload and uncounted claims. Return nil if there is no such job, or if its attempts
-- are not a valid token. A group that is not a valid id is ignored.
local function job_row(base, id)
  if not is_branded(id) then
    return nil
  end
  local row = redis.pcall('HMGET', base .. 'job:' .. id, 'attempts', 'group', 'payload', 'uncounted')
  if row.err then
    if redis.call('TYPE', base .. 'job:' .. id).ok == 'hash' then
      redis.call('HMGET', base .. 'job:' .. id, 'state') -- permission denied: raise that error
    end
    return nil
  end
  local attempts = row[1] or ''
  if not row[3] or (attempts ~= '0' and not string.find(attempts, '^%d+$')) or #attempts > 15 then
    return nil
  end
  row[2] = row[2] and is_branded(row[2]) and row[2] or false
  row[4] = row[4] and whole(row[4]) and row[4] or false
  return row
end

-- Add to the metric of dropped ids: set members whose job row was missing.
local function count_dropped(base, dropped)
  if dropped > 0 then
    redis.pcall('HINCRBY', base .. 'metrics:dropped', 'count', dropped)
  end
end
