-- Return the state of a job, according to the set that holds it. `state` and `group` are the fields of its row.
local function state_of(base, id, state, group)
  if state == 'completed' or state == 'cancelled' then
    return state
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
  return state == 'awaiting_children' and state or 'unknown'
end
