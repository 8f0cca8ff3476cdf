-- include: join_lane

-- Add a job to its lane, or to `pending` if `group` is false. Call this before the job leaves its old set, so that a
-- missing permission cannot leave it in no set. The other arguments are those of `join_lane`.
local function make_claimable(base, group, id, depth, in_flight)
  if group then
    join_lane(base, group, id, depth, in_flight)
  else
    redis.call('ZADD', base .. 'pending', 0, id)
    wake(base)
  end
end
