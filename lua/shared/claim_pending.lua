-- Remove a group from the ring if it has reached its concurrency limit. A job with a group counts toward that limit
-- even if it was claimed from `pending` rather than from its lane.
local function ring_remove_if_full(base, group)
  local limit = tonumber(redis.pcall('HGET', base .. 'glimit', group) or '')
  local in_flight = tonumber(redis.pcall('HGET', base .. 'gactive', group) or '')
  if limit and in_flight and in_flight >= limit then
    redis.pcall('LREM', base .. 'ring', 0, group)
  end
end

-- Claim up to `size` jobs from `pending`. Drop members without a row and return their number, giving up after about
-- 1,000.
local function claim_pending(base, pending, active, deadline, size, served, budget)
  local wanted, dropped = #served + size, 0
  while #served < wanted and dropped < 1000 and not budget.is_full do
    local members = redis.call('ZRANGE', pending, 0, wanted - #served - 1)
    if #members == 0 then
      break
    end
    local leases, claimed_by_group = {}, {}
    dropped = dropped + put_in_flight(base, deadline, members, served, leases, claimed_by_group, budget)
    write_leases(active, leases)
    if #members > 0 then
      redis.call('ZREMRANGEBYRANK', pending, 0, #members - 1) -- faster than removing them by id
    end
    for group, count in pairs(claimed_by_group) do
      redis.pcall('HINCRBY', base .. 'gactive', group, count)
      ring_remove_if_full(base, group)
    end
  end
  count_dropped(base, dropped)
  return dropped
end
