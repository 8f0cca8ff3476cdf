-- Return the state of a job, according to the set that holds it. `state` and `group` are the fields of its row.
local function state_of(base, id, state, group)
  if state == 'completed' then
    return 'completed'
  end
  if state == 'cancelled' then
    return 'cancelled'
  end
  if redis.call('ZSCORE', base .. 'pending', id) then
    return 'pending'
  end
  if group and redis.call('ZSCORE', base .. 'g:' .. group .. ':pending', id) then
    return 'lane'
  end
  if redis.call('ZSCORE', base .. 'active', id) then
    return 'active'
  end
  if redis.call('ZSCORE', base .. 'schedule', id) then
    return 'scheduled'
  end
  if redis.call('ZSCORE', base .. 'dead', id) then
    return 'dead'
  end
  if state == 'awaiting_children' then
    return 'awaiting_children'
  end
  return 'unknown'
end
