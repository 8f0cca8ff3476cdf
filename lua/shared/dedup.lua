-- Release the natural key of a job that has ended. A key with a time to live is kept, unless the job was removed.
-- If a removed job was waiting for a running job, `after` is that job's id, and the key is reassigned to it.
-- Return the debounced job that is due and was waiting only for this one, if there is one.
local function free_key(base, id, dedup, removed, after)
  local holder = dedup and redis.pcall('GET', base .. 'de:' .. dedup)
  -- include: unfinished
  if holder == id then
    if is_unfinished(base, after) then
      redis.pcall('SET', base .. 'de:' .. dedup, after)
    elseif removed or redis.pcall('PTTL', base .. 'de:' .. dedup) == -1 then
      redis.pcall('DEL', base .. 'de:' .. dedup)
    end
  elseif type(holder) == 'string' then
    -- include: branded
    -- include: wake
    local ended, id = id, holder
    local successor = is_branded(id) and redis.pcall('HMGET', base .. 'job:' .. id, 'after', 'due') or {}
    if successor[1] == ended and successor[2] then
      redis.pcall('ZADD', base .. 'schedule', 'XX', successor[2], id)
      wake(base)
      return id
    end
  end
end
