-- include: search_budget

-- Return an ordered lane to the ring if it was waiting for `id`, which has left the schedule or the group. That may
-- search the ring, unless `was_offered` says that the caller has just offered the lane to it.
local function unblock_lane(base, group, id, was_offered)
  if group and redis.pcall('HGET', base .. 'gordered', group) == id then
    if not was_offered then
      -- include: reopen
      reopen_lane(base, group)
    end
    redis.call('HSET', base .. 'gordered', group, '')
  end
end
