-- include: branded
-- include: join_lane

-- Make the job that `free_key` returned claimable. Call this after `ring_update`, because both jobs may share a lane,
-- and with pcall: if it is refused, the job is still due and `promote` moves it.
local function promote_successor(base, id)
  if not redis.call('ZSCORE', base .. 'schedule', id) then
    return
  end
  local row = base .. 'job:' .. id
  local group = redis.call('HGET', row, 'group')
  if group and is_branded(group) then
    join_lane(base, group, id)
  else
    redis.call('ZADD', base .. 'pending', 0, id)
  end
  redis.call('HSET', row, 'state', 'pending')
  redis.call('ZREM', base .. 'schedule', id)
  redis.call('HDEL', row, 'after', 'due')
end
