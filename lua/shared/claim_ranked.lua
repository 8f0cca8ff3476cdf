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

-- Return the priority lanes that have jobs: those above 0, and those below. Each list starts with the highest.
local function priority_lanes(base, ring, namespace)
  local prefix, groups, high_groups, low_groups = namespace .. '000000000', {}, {}, {}
  if redis.call('LLEN', ring) <= SHORT_RING then
    groups = redis.call('LRANGE', ring, 0, -1)
  else -- it is faster to ask for every priority than to read the ring
    local candidates = priority_groups(prefix)
    for i, has_jobs in ipairs(redis.call('SMISMEMBER', base .. 'groups', unpack(candidates))) do
      groups[#groups + 1] = has_jobs == 1 and candidates[i] or nil
    end
  end
  local priorities = {}
  for _, group in ipairs(groups) do
    local high, low = string.match(group, '^' .. prefix .. '(%w)(%w)$')
    local number = high and (BASE62:find(high, 1, true) - 1) * 62 + BASE62:find(low, 1, true) - 1 or 0
    if number > 0 and number <= 200 then
      priorities[group] = number % 2 == 0 and number / 2 or -(number + 1) / 2
      table.insert(number % 2 == 0 and high_groups or low_groups, group)
    end
  end
  local function is_higher(a, b)
    return priorities[a] > priorities[b]
  end
  table.sort(high_groups, is_higher)
  table.sort(low_groups, is_higher)
  return high_groups, low_groups
end

-- Claim up to `size` jobs, highest priority first, and return the number of misses. `claim_unranked` claims the jobs of
-- priority 0, which are those in other lanes and those without a lane.
local function claim_ranked(base, pending, ring, active, deadline, size, served, budget, namespace, claim_unranked)
  local misses, has_searched = 0, false

  -- Move each lane to the head of the ring and serve it as usual, so that its pause and its limits apply. Return whether
  -- the claim may go on to lower priorities.
  local function serve(groups)
    for _, lane in ipairs(#groups > 0 and read_lanes(base, groups) or {}) do
      local want = size - #served
      if want == 0 or budget.is_full then
        return false
      elseif lane.room > 0 then
        if has_searched and search_budget <= 0 then
          misses = 1000 -- if nothing was claimed, the caller must call again
          return false
        end
        -- Search from the tail, where the lane's last turn left it. LREM then passes the same entries again.
        local position = redis.call('LPOS', ring, lane.group, 'RANK', -1)
        local length = redis.call('LPUSH', ring, lane.group) -- push first, so that a missing permission cannot drop it
        if position then
          redis.call('LREM', ring, -1, lane.group)
        end
        has_searched, search_budget = true, search_budget - 2 * (length - (position or 0))
        lane.weight = want
        local lane_misses, dropped = claim_round(base, ring, active, deadline, { lane }, 1, want, budget)
        count_dropped(base, dropped)
        interleave({ lane }, 1, served)
        misses = misses + lane_misses
      end
    end
    return #served < size and not budget.is_full
  end

  local high_groups, low_groups = priority_lanes(base, ring, namespace)
  if not serve(high_groups) then
    return misses
  end
  for _, group in ipairs(low_groups) do
    yielding[group] = true
  end
  misses = misses + claim_unranked()
  if only_yielding_lanes_remain(ring) and redis.call('ZCARD', pending) == 0 then
    yielding = {}
    serve(low_groups)
  end
  return misses
end
