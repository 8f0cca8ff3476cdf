-- include: ordered

-- The set of lanes that let their turns pass, and how many of them in a row are now at the tail of the ring. Only a claim
-- with priorities has any; see claim_ranked.lua.
local yielding, yielded = {}, 0

local function only_yielding_lanes_remain(ring)
  return yielded > 0 and redis.call('LLEN', ring) <= yielded
end

-- Return up to `share` of a lane's oldest jobs, and whether it has more. A key of the wrong type counts as an empty lane,
-- so that the others are still served.
local function oldest_jobs(lane, share)
  local members = redis.pcall('ZRANGE', lane, 0, share)
  if members.err then
    return {}, false
  end
  local more = #members > share
  if more then
    members[share + 1] = nil
  end
  return members, more
end

-- Add the claimed jobs to the in-flight counts. `known` has the counts that were already read for this round's lanes.
local function add_in_flight(base, in_flight, known)
  local counts = {}
  for group, count in pairs(in_flight) do
    if known[group] then
      counts[#counts + 1] = group
      counts[#counts + 1] = known[group] + count
    else
      redis.pcall('HINCRBY', base .. 'gactive', group, count)
    end
  end
  if #counts > 0 then
    -- The server stores a small hash as a list, which it searches linearly for each field. When writing many fields,
    -- add a long temporary one, which makes the server convert the hash to a faster hash table.
    local long = #counts > 100 and string.rep('-', 65) or nil
    counts[#counts + 1], counts[#counts + 2] = long, long
    redis.pcall('HSET', base .. 'gactive', unpack(counts))
    if long then
      redis.pcall('HDEL', base .. 'gactive', long)
    end
  end
end

-- Return the state of the lanes at the head of the ring. A lane's `weight` is its number of jobs per turn, and its
-- `room` is the number of additional jobs that it may have in flight.
local function read_lanes(base, groups)
  local paused = redis.call('SMISMEMBER', base .. 'paused', unpack(groups))
  local limits = redis.call('HMGET', base .. 'glimit', unpack(groups))
  local in_flight = redis.call('HMGET', base .. 'gactive', unpack(groups))
  local weights = redis.call('HMGET', base .. 'gweight', unpack(groups))
  local lanes, seen, blockers = {}, {}, nil
  for i = 1, #groups do
    local active_count = in_flight[i] and tonumber(in_flight[i]) or 0
    local room = (limits[i] and tonumber(limits[i]) or math.huge) - active_count
    if paused[i] == 1 or seen[groups[i]] or not is_branded(groups[i]) then
      room = 0
    end
    if room > 0 and limits[i] == '1' then -- only a lane with a limit of 1 can be ordered
      blockers = blockers or redis.call('HMGET', base .. 'gordered', unpack(groups))
      room = blocks_lane(base, groups[i], blockers[i]) and 0 or room
    end
    seen[groups[i]] = true
    lanes[i] = {
      group = groups[i],
      room = room,
      in_flight = active_count,
      weight = weights[i] and positive(weights[i]) or 1,
      jobs = {},
    }
  end
  if rates then
    rates.apply_limits(lanes, groups)
  end
  return lanes
end

-- Return how many turns each lane gets in one round. This is more than one only if `lanes` covers the whole ring.
local function turns_per_lane(lanes, want, is_whole_ring)
  local jobs_per_round = 0
  for i = 1, #lanes do
    jobs_per_round = jobs_per_round + (lanes[i].room > 0 and not yielding[lanes[i].group] and lanes[i].weight or 0)
  end
  if lanes[1].turn_left or jobs_per_round == 0 or not is_whole_ring then
    return 1
  end
  return math.max(1, math.floor(want / jobs_per_round))
end

-- Append the lanes' claimed jobs to `served`, in the order of their turns.
local function interleave(lanes, turns, served)
  for turn = 1, turns do
    for i = 1, #lanes do
      local lane = lanes[i]
      for position = (turn - 1) * lane.weight + 1, turn < turns and turn * lane.weight or #lane.jobs do
        served[#served + 1] = lane.jobs[position]
      end
    end
  end
end

-- Claim at most `want` jobs in total from the lanes at the head of the ring. Return the number of misses (see
-- `claim_lanes`), the number of ids without a row, and '<jobs left> <group>' if the batch filled up during a lane's
-- turn.
local function claim_round(base, ring, active, deadline, lanes, turns, want, budget)
  local visited, to_requeue, misses, dropped, remainder = 0, {}, 0, 0, nil
  local leases, in_flight, known, partly_claimed, drained_keys, emptied = {}, {}, {}, {}, {}, {}
  for i = 1, #lanes do
    local lane = lanes[i]
    local group = lane.group
    local turn = lane.turn_left or lane.weight
    local limit = math.min(turns * turn, lane.room, want)
    if want == 0 then
      break
    end
    visited = visited + 1
    known[group] = lane.in_flight
    local missing_rows, more = 0, false
    if limit > 0 and yielding[group] then
      more = true
    elseif limit > 0 then
      local key, members = base .. 'g:' .. group .. ':pending', nil
      members, more = oldest_jobs(key, limit)
      missing_rows = put_in_flight(base, deadline, members, lane.jobs, leases, in_flight, budget)
      more = more or budget.is_full
      if #members > 0 then
        if more then
          partly_claimed[#partly_claimed + 1] = { key, members }
        else
          drained_keys[#drained_keys + 1] = key
        end
      end
      if not more then
        emptied[#emptied + 1] = group
      end
    end
    if lane.limiter then
      rates.charge(lane, more or limit <= 0)
    end
    want = budget.is_full and 0 or want - #lane.jobs
    dropped = dropped + missing_rows
    misses = misses + missing_rows + (#lane.jobs == 0 and 1 or 0)
    if more and lane.room > #lane.jobs then
      if want == 0 and #lane.jobs < turn then
        remainder, visited = digits(turn - #lane.jobs) .. ' ' .. group, visited - 1
      else
        to_requeue[#to_requeue + 1], yielded = group, yielding[group] and yielded + 1 or 0
      end
    end
  end
  write_leases(active, leases)
  for i = 1, #partly_claimed do
    redis.call('ZREM', partly_claimed[i][1], unpack(partly_claimed[i][2]))
  end
  if #drained_keys > 0 then -- these lanes are now empty
    redis.call('DEL', unpack(drained_keys))
  end
  if #emptied > 0 then
    redis.pcall('SREM', base .. 'groups', unpack(emptied))
  end
  add_in_flight(base, in_flight, known)
  -- Push before popping, so that a missing permission cannot leave a lane that is never served.
  if #to_requeue > 0 then
    redis.call('RPUSH', ring, unpack(to_requeue))
  end
  if visited > 0 then
    redis.call('LPOP', ring, visited)
  end
  return misses, dropped, remainder
end

-- Claim up to `size` jobs from the lanes in ring order, or stop after the first turn that yields any if `single_turn`
-- is set. A turn is `weight` jobs. An interrupted turn is stored in the `turn` key, and the next claim finishes it.
-- Return the number of misses: members without a row, and lanes that could not be served.
local function claim_lanes(base, ring, active, deadline, size, served, budget, single_turn)
  if size <= 0 or budget.is_full then
    return 0 -- no lane gets a turn, so an interrupted turn must stay stored
  end
  local wanted, misses, dropped, remainder = #served + size, 0, 0, nil
  local saved_turn = redis.call('GET', base .. 'turn')
  local turn_left, saved_group = string.match(saved_turn or '', '^(%d+) (.+)$')
  while #served < wanted and misses < 1000 and not budget.is_full and not (single_turn and #served > 0) do
    local want = wanted - #served
    -- Read more lanes at once after misses, so that a small claim passes many held-back lanes in few rounds.
    local groups = redis.call('LRANGE', ring, 0, single_turn and 0 or math.min(want + misses, 500) - 1)
    if #groups == 0 or only_yielding_lanes_remain(ring) then
      break
    end
    local lanes = read_lanes(base, groups)
    if saved_group == groups[1] then
      lanes[1].turn_left = tonumber(turn_left)
    end
    saved_group = nil
    local turns = (single_turn or want == 1) and 1 or turns_per_lane(lanes, want, redis.call('LLEN', ring) == #groups)
    local round_misses, missing_rows
    round_misses, missing_rows, remainder = claim_round(base, ring, active, deadline, lanes, turns, want, budget)
    misses, dropped = misses + round_misses, dropped + missing_rows
    interleave(lanes, turns, served)
  end
  if remainder then
    redis.call('SET', base .. 'turn', remainder, 'PX', 60000)
  elseif saved_turn then
    redis.call('DEL', base .. 'turn')
  end
  count_dropped(base, dropped)
  return misses
end
