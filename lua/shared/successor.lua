-- include: branded
-- include: claimable

-- Make a debounced successor, as returned by `free_key`, claimable. Call this after `ring_update`, because the
-- successor may be in the same lane as the job that ended. Use pcall: after an error the successor is still due, so
-- promote.lua moves it later.
local function promote_successor(base, id)
  if not redis.call('ZSCORE', base .. 'schedule', id) then
    return
  end
  local row = base .. 'job:' .. id
  local group = redis.call('HGET', row, 'group')
  make_claimable(base, group and is_branded(group) and group, id)
  redis.call('HSET', row, 'state', 'pending')
  redis.call('ZREM', base .. 'schedule', id)
  redis.call('HDEL', row, 'after', 'due')
end
