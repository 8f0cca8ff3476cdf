local BASE62 = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz'

-- The id of the group NAMESPACE:n holds 2n, or -2n - 1 if n is negative. For priorities, that is 1 to 200.
local function priority_groups(prefix)
  local groups = {}
  for number = 1, 200 do
    local high, low = math.floor(number / 62) + 1, number % 62 + 1
    groups[number] = prefix .. BASE62:sub(high, high) .. BASE62:sub(low, low)
  end
  return groups
end

-- Return the priority lanes that are in the ring, highest first.
local function priority_lanes(base, ring, namespace)
  local prefix, groups, lanes = namespace .. '000000000', {}, {}
  if redis.call('LLEN', ring) <= 200 then
    groups = redis.call('LRANGE', ring, 0, -1)
  else -- it is faster to ask for every priority than to read the ring
    local candidates = priority_groups(prefix)
    for i, has_jobs in ipairs(redis.call('SMISMEMBER', base .. 'groups', unpack(candidates))) do
      groups[#groups + 1] = has_jobs == 1 and redis.call('LPOS', ring, candidates[i]) and candidates[i] or nil
    end
  end
  for _, group in ipairs(groups) do
    local high, low = string.match(group, '^' .. prefix .. '(%w)(%w)$')
    local number = high and (BASE62:find(high, 1, true) - 1) * 62 + BASE62:find(low, 1, true) - 1 or 0
    if number > 0 and number <= 200 then
      lanes[#lanes + 1] = { group = group, priority = number % 2 == 0 and number / 2 or -(number + 1) / 2 }
    end
  end
  table.sort(lanes, function(a, b)
    return a.priority > b.priority
  end)
  return lanes
end

-- Claim up to `size` jobs, highest priority first, and return the number of misses. `claim_unranked` claims the jobs of
-- priority 0, which are those in other lanes and those without a lane.
local function claim_ranked(base, pending, ring, active, deadline, size, served, budget, namespace, claim_unranked)
  local misses, low_groups = 0, {}

  -- Move a lane to the head of the ring and serve it as usual, so that its pause and its limits apply.
  local function serve(group)
    local want = size - #served
    if want > 0 and not budget.is_full then
      redis.call('LPUSH', ring, group) -- push first, so that a missing permission cannot drop the lane
      redis.call('LREM', ring, -1, group)
      local lanes = read_lanes(base, { group })
      lanes[1].weight = want
      local lane_misses, dropped = claim_round(base, ring, active, deadline, lanes, 1, want, budget)
      count_dropped(base, dropped)
      interleave(lanes, 1, served)
      misses = misses + lane_misses
    end
  end

  for _, lane in ipairs(priority_lanes(base, ring, namespace)) do
    if lane.priority > 0 then
      serve(lane.group)
    else
      low_groups[#low_groups + 1] = lane.group
    end
  end
  if #served == size or budget.is_full then
    return misses
  elseif #low_groups == 0 then
    return misses + claim_unranked()
  end

  -- The lanes below 0 leave the ring while the others take their turns. They return even if that fails.
  for _, group in ipairs(low_groups) do
    redis.call('RPUSH', ring, group) -- fail on a missing permission while the lane is still in the ring
    redis.call('LREM', ring, 0, group)
  end
  local succeeded, result = pcall(claim_unranked)
  local lanes_left = redis.call('RPUSH', ring, unpack(low_groups)) - #low_groups
  if not succeeded then
    error(result, 0)
  end
  if lanes_left == 0 and redis.call('ZCARD', pending) == 0 then
    for _, group in ipairs(low_groups) do
      serve(group)
    end
  end
  return misses + result
end
