-- include: ordered

-- Return up to `share` of a lane's oldest jobs, and whether it has more. A key of the wrong type counts as an empty lane,
-- so that the others are still served.
local function oldest(lane, share)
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
local function count_flying(base, flying, known)
  local counts = {}
  for group, count in pairs(flying) do
    if known[group] then
      counts[#counts + 1] = group
      counts[#counts + 1] = known[group] + count
    else
      redis.pcall('HINCRBY', base .. 'gactive', group, count)
    end
  end
  if #counts > 0 then
    -- The server searches a small hash linearly for each field. A long temporary field converts it to a hash table.
    local long = #counts > 100 and string.rep('-', 65) or nil
    counts[#counts + 1], counts[#counts + 2] = long, long
    redis.pcall('HSET', base .. 'gactive', unpack(counts))
    if long then
      redis.pcall('HDEL', base .. 'gactive', long)
    end
  end
end

-- Return the state of the lanes at the head of the ring. `weight` is the jobs per turn, and `room` is how many more may
-- be in flight.
local function at_the_head(base, groups)
  local parked = redis.call('SMISMEMBER', base .. 'paused', unpack(groups))
  local limits = redis.call('HMGET', base .. 'glimit', unpack(groups))
  local flying = redis.call('HMGET', base .. 'gactive', unpack(groups))
  local weights = redis.call('HMGET', base .. 'gweight', unpack(groups))
  local lanes, seen, blockers = {}, {}, nil
  for at = 1, #groups do
    local in_flight = flying[at] and tonumber(flying[at]) or 0
    local room = (limits[at] and tonumber(limits[at]) or math.huge) - in_flight
    if parked[at] == 1 or seen[groups[at]] or not branded(groups[at]) then
      room = 0
    end
    if room > 0 and limits[at] == '1' then -- only such a lane can be ordered
      blockers = blockers or redis.call('HMGET', base .. 'gordered', unpack(groups))
      room = blocks_lane(base, groups[at], blockers[at]) and 0 or room
    end
    seen[groups[at]] = true
    lanes[at] = {
      group = groups[at],
      room = room,
      flying = in_flight,
      weight = weights[at] and positive(weights[at]) or 1,
      jobs = {},
    }
  end
  if rates then
    rates.narrow(lanes, groups)
  end
  return lanes
end

-- Return how many turns each lane gets in one round. This is more than one only if the lanes are the whole ring.
local function turns_each(lanes, want, whole_rota)
  local round = 0
  for at = 1, #lanes do
    round = round + (lanes[at].room > 0 and lanes[at].weight or 0)
  end
  if lanes[1].rest or round == 0 or not whole_rota then
    return 1
  end
  return math.max(1, math.floor(want / round))
end

-- Append the lanes' claimed jobs to `served`, in the order of their turns.
local function weave(lanes, turns, served)
  for turn = 1, turns do
    for at = 1, #lanes do
      local lane = lanes[at]
      for place = (turn - 1) * lane.weight + 1, turn < turns and turn * lane.weight or #lane.jobs do
        served[#served + 1] = lane.jobs[place]
      end
    end
  end
end

-- Claim at most `want` jobs in total from the lanes at the head of the ring. Return the number of misses, the number of
-- members without a row, and the remainder of a turn that `want` cut short.
local function claim_round(base, ring, active, deadline, lanes, turns, want)
  local visited, back, vain, dropped, cut = 0, {}, 0, 0, nil
  local leases, flying, known, out, spent, emptied = {}, {}, {}, {}, {}, {}
  for at = 1, #lanes do
    local lane = lanes[at]
    local group = lane.group
    local share = turns * (lane.rest or lane.weight)
    local most = math.min(share, lane.room, want)
    if want == 0 then
      break
    end
    visited = visited + 1
    known[group] = lane.flying
    local ghosts, more = 0, false
    if most > 0 then
      local key, members = base .. 'g:' .. group .. ':pending', nil
      members, more = oldest(key, most)
      if #members > 0 then
        ghosts = put_in_flight(base, deadline, members, lane.jobs, leases, flying)
        if more then
          out[#out + 1] = { key, members }
        else
          spent[#spent + 1] = key
        end
      end
      if not more then
        emptied[#emptied + 1] = group
      end
    end
    if lane.gate then
      rates.keep(lane, more or most <= 0)
    end
    want = want - #lane.jobs
    dropped = dropped + ghosts
    vain = vain + ghosts + (#lane.jobs == 0 and 1 or 0)
    if more and lane.room > #lane.jobs then
      if want == 0 and #lane.jobs < share then
        cut, visited = digits(share - #lane.jobs) .. ' ' .. group, visited - 1
      else
        back[#back + 1] = group
      end
    end
  end
  write_leases(active, leases)
  for at = 1, #out do
    redis.call('ZREM', out[at][1], unpack(out[at][2]))
  end
  if #spent > 0 then -- these lanes are now empty
    redis.call('DEL', unpack(spent))
  end
  if #emptied > 0 then
    redis.pcall('SREM', base .. 'groups', unpack(emptied))
  end
  count_flying(base, flying, known)
  -- Push before popping, so that a missing permission cannot leave a lane that is never served.
  if #back > 0 then
    redis.call('RPUSH', ring, unpack(back))
  end
  if visited > 0 then
    redis.call('LPOP', ring, visited)
  end
  return vain, dropped, cut
end

-- Claim up to `size` jobs from the lanes in ring order, or stop after the first turn that yields any if `single_turn`
-- is set. A turn is `weight` jobs. An interrupted turn is stored in the `turn` key, and the next claim finishes it.
-- Return the number of misses: members without a row, and lanes that could not be served.
local function claim_lanes(base, ring, active, deadline, size, served, alone)
  local wanted, vain, dropped, cut = #served + size, 0, 0, nil
  local noted = redis.call('GET', base .. 'turn')
  local rest, whose = string.match(noted or '', '^(%d+) (.+)$')
  while #served < wanted and vain < 1000 and not (alone and #served > 0) do
    local want = wanted - #served
    local groups = redis.call('LRANGE', ring, 0, alone and 0 or math.min(want, 500) - 1)
    if #groups == 0 then
      break
    end
    local lanes = at_the_head(base, groups)
    if whose == groups[1] then
      lanes[1].rest = tonumber(rest)
    end
    whose = nil
    local turns = (alone or want == 1) and 1 or turns_each(lanes, want, redis.call('LLEN', ring) == #groups)
    local in_vain, ghosts
    in_vain, ghosts, cut = claim_round(base, ring, active, deadline, lanes, turns, want)
    vain, dropped = vain + in_vain, dropped + ghosts
    weave(lanes, turns, served)
  end
  if cut then
    redis.call('SET', base .. 'turn', cut, 'PX', 60000)
  elseif noted then
    redis.call('DEL', base .. 'turn')
  end
  count_dropped(base, dropped)
  return vain
end
