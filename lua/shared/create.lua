-- include: known
-- include: wake
-- include: admit

-- Create a job that is claimable at once, in its lane unless `group` is ''.
local function create_job(base, id, payload, group)
  local row = base .. 'job:' .. id
  if group == '' then
    admit(base, row, base .. 'pending', id, payload)
  else
    -- include: join_lane
    -- Write the row last. If a missing permission stops the script, a resent job is then not mistaken for a duplicate.
    join_lane(base, group, id)
    redis.call('HSET', row, 'state', 'pending', 'attempts', '0', 'payload', payload, 'group', group)
  end
end
