-- include: search_budget

-- If a lane has lost its last job, remove it from the ring and from `groups`. That searches the ring.
local function drop_lane_if_empty(base, group)
  if redis.call('ZCARD', base .. 'g:' .. group .. ':pending') == 0 then
    search_budget = search_budget - redis.call('LLEN', base .. 'ring')
    redis.pcall('SREM', base .. 'groups', group) -- first, because a claim also drops an empty lane from the ring
    redis.call('LREM', base .. 'ring', 0, group)
  end
end
