local BASE62 = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz'

-- Return n for the lane of the group PRI:n, and 0 for any other lane. The id holds 2n, or -2n - 1 if n is negative.
local function priority_of(group)
  local high, low = string.match(group, '^PRI000000000(%w)(%w)$')
  local number = high and (BASE62:find(high, 1, true) - 1) * 62 + BASE62:find(low, 1, true) - 1 or 0
  return number % 2 == 0 and number / 2 or -(number + 1) / 2
end

-- Claim up to `size` jobs, highest priority first. Jobs without a lane have priority 0. Each lane in turn is moved to
-- the head of the ring and served as usual, so its pause and limits apply. Return the number of misses.
local function claim_ranked(base, pending, ring, active, deadline, size, served, budget)
  local sources = { { priority = 0, position = 0 } }
  for position, group in ipairs(redis.call('LRANGE', ring, 0, 249)) do
    sources[position + 1] = { group = group, priority = priority_of(group), position = position }
  end
  table.sort(sources, function(a, b)
    return a.priority > b.priority or (a.priority == b.priority and a.position < b.position)
  end)
  local misses = 0
  for _, source in ipairs(sources) do
    local want = size - #served
    if want == 0 or budget.is_full then
      break
    elseif source.group then
      redis.call('LPUSH', ring, source.group) -- push first, so that a missing permission cannot drop the lane
      redis.call('LREM', ring, -1, source.group)
      local lanes = read_lanes(base, { source.group })
      lanes[1].weight = want
      local lane_misses, dropped = claim_round(base, ring, active, deadline, lanes, 1, want, budget)
      count_dropped(base, dropped)
      interleave(lanes, 1, served)
      misses = misses + lane_misses
    else
      misses = misses + claim_pending(base, pending, active, deadline, want, served, budget)
    end
  end
  return misses
end
